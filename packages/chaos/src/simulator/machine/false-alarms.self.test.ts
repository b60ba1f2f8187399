import assert from 'node:assert';

import type { ApplyContext, ProposeOptions, ReplicaError } from '@seaworthy/replica';
import { expect, it } from 'vitest';

import { simulate } from '../index.ts';
import { addOne, ByteCounter, Counter, counterModel, Hidden } from './machines.test.support.ts';
import { chooseMachinePlan } from './plan.ts';

/** Returns consecutive seeds. Any failure in this file is a bug in the simulator or in `startReplica`. */
const seedsFrom = (first: number, length: number): number[] => Array.from({ length }, (_, at) => first + at);

it('a counter passes if its clients retry until they know the outcome', async () => {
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
  for (const name of ['quietTimes', 'rebuilds'] as const) expect(summary[name]).toBeGreaterThan(12);
});

it.each([false, true])('a correct binary state machine passes (snapshot in parts: %s)', async (hasParts) => {
  await simulate({
    stateMachine: () => new ByteCounter(hasParts),
    model: counterModel,
    workload: async ({ replica, random }) => {
      const one = replica();
      await Promise.all([one.propose(Uint8Array.of(random.below(256))), one.propose(Uint8Array.of(1))]);
    },
    seeds: seedsFrom(hasParts ? 31 : 39, 5),
  });
});

it('simulate() raises no false alarm over differing snapshot bytes or a random query', async () => {
  await simulate({
    stateMachine: () => new Hidden(),
    workload: async ({ replica, random }) => {
      await replica().propose(Uint8Array.of(random.below(9)));
      await replica().read(({ sums }) => sums[random.pick(['total', 'highest'] as const)]);
      await replica().read((machine) => machine.snapshot());
    },
    seeds: [3],
    durationMs: 4_000,
  });
});

it('simulate() compares digests instead of JSON snapshots if the state machine has a digest', async () => {
  class Stamped extends Counter {
    #restores = 0;
    override snapshot(): { value: number; restores: number } {
      return { value: this.value, restores: this.#restores };
    }
    override restore(snapshot: { value: number }): void {
      super.restore(snapshot);
      this.#restores++;
    }
    digest(): number {
      return this.value;
    }
  }
  await simulate({
    stateMachine: (): Counter => new Stamped(),
    workload: addOne,
    seeds: 1,
    durationMs: 2_000,
  });
});

it('simulate() passes a state whose undefined properties change order after a restore', async () => {
  interface Job {
    worker?: string | undefined;
    readonly id: number;
  }
  await simulate({
    stateMachine: () => ({
      jobs: [] as Job[],
      apply(isTaken: boolean, { index }: ApplyContext): unknown {
        if (!isTaken) return this.jobs.push({ worker: undefined, id: index });
        return Object.assign(this.jobs.shift() ?? {}, { worker: 'w' });
      },
      snapshot(): Job[] {
        return this.jobs;
      },
      restore(jobs: Job[]): void {
        this.jobs = jobs;
      },
    }),
    workload: ({ replica, random }) => replica().propose(random.chance(0.4)),
    seeds: 2,
  });
});

it('simulate() passes a scheduler that proposes only while its member is the leader', async () => {
  const terms = new Set<number>();
  await simulate({
    stateMachine: () => new Counter(),
    clients: 1,
    workload: ({ replicas, sleep }) =>
      Promise.all(
        replicas.map((replica) =>
          replica.whileLeader(async ({ term, signal, propose }) => {
            terms.add(term);
            // During a term, only this leader's own commands may change the state.
            for (let { value } = replica.stateMachine; !signal.aborted; await sleep(10))
              assert.equal(await propose(1), ++value);
          }),
        ),
      ),
    seeds: [3],
  });
  expect(terms.size).toBeGreaterThan(1);
});

it('simulate() passes an upgrade that adds a new kind of command', async () => {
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

it('simulate() passes a client that reuses its command buffer while the member is paused', async () => {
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
    plan: JSON.stringify({
      ...chooseMachinePlan(1, { clients: 3, durationMs: 3_000, maxQuietMs: 0 }),
      faults,
    }),
  });
});
