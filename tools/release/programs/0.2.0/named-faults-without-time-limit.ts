// A test that names three faults lasts 30 s, so a generator that ends after 55 s outlasts them.
// Slow.
import assert from 'node:assert/strict';

import { gen, workloads } from '@seaworthy/chaos/runner';

import { expectValid } from './support/system.ts';
import { tickets } from './support/tickets.ts';

const ids = workloads['unique-ids']();
const { experiment } = await expectValid({
  ...tickets,
  workload: { ...ids, generator: gen.timeLimit(55_000, ids.generator) },
  nemesis: ['partition-one', 'kill', 'pause'],
  timeLimit: undefined,
});
assert.equal(experiment.timeLimitSeconds, 30);
