// An `InvariantChecker` needs only these four methods, both for its type and for a run.
import assert from 'node:assert/strict';

import { choosePlan, SafetyChecker, simulate, type InvariantChecker } from '@seaworthy/chaos';

const safety = new SafetyChecker();
let votes = 0;
const watch: InvariantChecker = {
  observe: (nodes) => safety.observe(nodes),
  voted(id, term, candidate) {
    votes++;
    safety.voted(id, term, candidate);
  },
  lost: (id) => safety.lost(id),
  returned: (node) => safety.returned(node),
};

const { violation } = await simulate(choosePlan(2, { durationMs: 3_000 }), { watch });
assert.equal(violation, null);
assert.ok(votes > 0);
