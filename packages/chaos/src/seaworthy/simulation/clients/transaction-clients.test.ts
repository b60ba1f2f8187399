import { TRANSACTION_MODELS } from '@seaworthy/porcupine/internal';
import { expect, it } from 'vitest';

import { choosePlan } from '../choose-plan.ts';
import { simulate } from '../simulate.ts';

it('generated plans include both transaction models, and some plans have no transactions', () => {
  const models = Array.from({ length: 30 }, (_, seed) => choosePlan(seed).transactionLoad?.model);
  expect(new Set(models)).toEqual(new Set([...TRANSACTION_MODELS, undefined]));
});

it('a run checks every form of transaction across a leader crash', async () => {
  const lines: string[] = [];
  const plan = choosePlan(1, {
    size: 3,
    spares: 0,
    durationMs: 2_500,
    clients: 1,
    operationsPerSecond: 1,
    link: { minDelayMs: 1, maxDelayMs: 3, loss: 0, duplication: 0, reordering: 0 },
    transactionLoad: { model: 'list-append', clients: 3, operationsPerSecond: 30, keys: 2 },
    faults: [{ type: 'crash', atMs: 1_500, forMs: 100, nodes: ['leader'], survival: 1 }],
  });
  const { violation, exercised } = await simulate(plan, { trace: (line) => lines.push(line) });
  expect(violation).toBeNull();
  expect(exercised.transactions).toBeGreaterThan(10);
  for (const form of ['plan', 'function', 'range']) expect(lines.join('\n')).toContain(`"form":"${form}"`);
});
