import type { ProposeOptions, ReplicaError } from '@seaworthy/replica';
import { expect, it } from 'vitest';

import { simulate } from './index.ts';
import { ByteCounter, Counter, counterModel } from './machines.test.support.ts';
import { chooseMachinePlan } from './plan.ts';

/** What fails here is a bug of the simulator, or of `startReplica`. */
const seedsFrom = (first: number, length: number): number[] => Array.from({ length }, (_, at) => first + at);

it('finds nothing in a counter whose clients retry until they know the outcome', async () => {
  const summary = await simulate({
    stateMachine: () => new Counter(),
    model: counterModel,
    shared: () => ({ added: 0 }),
    workload: async ({ replica, random, record, shared, sleep }) => {
      if (random.chance(0.3)) return void (await record(0, () => replica().read(({ value }) => value)));
      const amount = 1 + random.below(9);
      let retry: ProposeOptions | undefined;
      for (;;) {
        try {
          await replica().propose(amount, retry);
          return void (shared.added += amount);
        } catch (error) {
          retry = (error as ReplicaError).retry ?? retry;
          await sleep(20);
        }
      }
    },
    atEnd: ({ value }, { added }) => value === added,
    seeds: seedsFrom(1, 20),
  });
  expect(summary.undecided).toBe(0);
  for (const name of ['reads', 'unknownOutcomes', 'restarts', 'restores'] as const)
    expect(summary[name]).toBeGreaterThan(20);
});

it.each([false, true])(
  'finds nothing in a binary state machine (snapshot in parts: %s)',
  async (hasParts) => {
    await simulate({
      stateMachine: () => new ByteCounter(hasParts),
      model: counterModel,
      workload: async ({ replica, random }) => {
        const one = replica();
        await Promise.all([one.propose(Uint8Array.of(random.below(256))), one.propose(Uint8Array.of(1))]);
      },
      seeds: seedsFrom(hasParts ? 31 : 39, 5),
    });
  },
);

it('finds nothing in an upgrade that adds a command at a new level', async () => {
  class Resettable extends Counter {
    readonly level = 2;
    override apply(amount: number): number {
      return amount < 0 ? (this.value = 0) : super.apply(amount);
    }
  }
  let resets = 0;
  await simulate({
    upgradeFrom: () => new Counter(),
    stateMachine: () => new Resettable(),
    workload: async ({ replica }) => {
      await replica().propose(1);
      await replica().propose(-1, { level: 2 });
      resets++;
    },
    seeds: seedsFrom(47, 4),
  });
  expect(resets).toBeGreaterThan(0);
});

it('finds nothing in a client that uses its buffer again while the member is paused', async () => {
  const faults = [1_500, 2_000, 2_500].map((atMs) => ({ type: 'pause', atMs, forMs: 200, node: 'follower' }));
  await simulate({
    stateMachine: () => new ByteCounter(false),
    workload: async ({ replica }) => {
      const bytes = Uint8Array.of(2);
      const answer = replica().propose(bytes);
      bytes.fill(1);
      await answer;
    },
    invariants: { 'is even': ({ value }) => value % 2 === 0 },
    plan: JSON.stringify({ ...chooseMachinePlan(1, { clients: 3, durationMs: 3_000 }), faults }),
  });
});
