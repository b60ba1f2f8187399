import { test } from 'node:test';
import { simulate } from '@seaworthy/chaos/simulator';
import { Counter } from './machine.mjs';

test('the counter survives faults', async () => {
  await simulate({
    stateMachine: () => new Counter(),
    workload: ({ replica, random }) => replica().propose(random.pick([1, -1])),
    invariants: { 'the total is at most the highest': ({ total, highest }) => total <= highest },
    seeds: 3,
  });
});
