// A test adapts the `done` of a built-in workload, for a server that returns its elements as text.
import assert from 'node:assert/strict';

import { defineWorkload, workloads, type Workload } from '@seaworthy/chaos/runner';

const set = workloads.set();
const { done } = set;
assert.ok(done);

const tags: Workload = defineWorkload({
  ...set,
  done: { ask: done.ask, when: (elements, job) => done.when((elements as string[]).map(Number), job) },
});
assert.equal(typeof tags.done?.when, 'function');
