import { expect, it } from 'vitest';

import { simulate, type SimulationError } from '../index.ts';
import { addOne, Counter, counterModel, failureOf } from './machines.test.support.ts';

const counter = { stateMachine: () => new Counter(), workload: addOne };

it('simulate() passes a correct counter, and says what it exercised', async () => {
  const summary = await simulate({ ...counter, model: counterModel, seeds: 1, durationMs: 2_000 });
  expect(summary.commands).toBeGreaterThan(0);
  expect(summary.text).toMatch(/^Nothing found in 1 seed: \d+ commands?, /);
});

it('simulate() names an invariant that fails, and replays the failure from its plan', async () => {
  const options = { ...counter, invariants: { 'is negative': ({ value }: Counter) => value < 0 } };
  const error = (await simulate(options).catch((thrown: unknown) => thrown)) as SimulationError;
  expect(error.message).toMatch(/^The invariant "is negative" does not hold in the initial state/);
  expect(error.message).toContain('seeds: [1]');
  expect((await failureOf({ ...options, plan: error.plan })).property).toBe('invariant');
});

const one = new Counter();

it.each<[object, string]>([
  [{ stateMachine: one }, 'such as () => new Counter()'],
  [{ stateMachine: Counter }, 'such as () => new Counter()'],
  [{ stateMachine: () => one }, 'the same one twice'],
  [{ stateMachine: () => ({}) }, 'with apply, snapshot and restore'],
  [{ workload: undefined }, 'simulate.workload: expected a function'],
  [{ invariant: {} }, 'the nearest known one is "invariants"'],
  [{ invariants: [() => true] }, 'a function for each name'],
  [{ seeds: 0 }, 'simulate.seeds'],
  [{ seeds: [] }, 'simulate.seeds'],
  [{ model: {} }, 'with init and step'],
  [{ plan: '{' }, 'the plan of a SimulationError'],
  [{ plan: '{}', seeds: 1 }, 'not both'],
])('simulate() refuses the options %o', async (wrong, text) => {
  const refusal = simulate({ ...counter, ...wrong });
  await expect(refusal).rejects.toMatchObject({ code: 'bad_arguments' });
  await expect(refusal).rejects.toThrow(text);
});
