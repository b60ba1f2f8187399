// A durable register survives a thorough run of its named faults, and the run keeps to its time limit.
// Slow.
import assert from 'node:assert/strict';

import { readFaultPlan } from '@seaworthy/chaos';

import { expectValid } from '../0.2.0/support/system.ts';

const began = performance.now();
const { folder } = await expectValid({
  workload: 'register',
  nemesis: ['kill', 'kill-all', 'pause'],
  thorough: true,
  timeLimit: 30,
  operationTimeoutMs: 2000,
});
assert.ok(performance.now() - began < 120_000, 'the run ignored its time limit');

const { isThorough, faults } = await readFaultPlan(folder.file('plan'));
assert.equal(isThorough, true);
for (const kind of ['kill', 'kill-all', 'pause'])
  assert.ok(
    faults.some(({ action }) => action.kind === kind),
    `the plan has no ${kind}`,
  );
