import assert from 'node:assert';
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

import type { Entry } from '@seaworthy/core';
import type { ApplyContext, ReplicaError } from '@seaworthy/replica';
import { describe, expect, it } from 'vitest';

import { simulate, type SimulatedClient, type SimulationError } from '../index.ts';
import {
  addOne,
  ByteCounter,
  Counter,
  counterModel,
  failureOf,
  Hidden,
  partsOf,
} from './machines.test.support.ts';
import { chooseMachinePlan } from './plan.ts';

const counter = { stateMachine: () => new Counter(), workload: addOne };
const HERE = String.raw`\S*mistakes\.self\.test\.ts:\d+`;

/** A counter that also does `extra` for each command. */
function doing(extra: () => unknown): () => Counter {
  return () =>
    new (class extends Counter {
      override apply(amount: number): number {
        extra();
        return super.apply(amount);
      }
    })();
}

describe('a state machine', () => {
  it.each<[string, () => unknown]>([
    ['Date.now()', () => Date.now()],
    ['new Date()', () => new Date()],
    ['performance.now()', () => performance.now()],
    ['process.hrtime.bigint()', () => process.hrtime.bigint()],
    ['Math.random()', () => Math.random()],
    ['crypto.randomUUID()', () => randomUUID()],
    ['crypto.getRandomValues()', () => crypto.getRandomValues(new Uint8Array(1))],
    ['setTimeout()', () => setTimeout(() => undefined, 1)],
    ['date.getHours()', () => new Date(0).getHours()],
    ['new Date() with a local time', () => new Date('2020-01-01T00:00')],
    ['Date.parse() without an offset', () => Date.parse('2020/01/05')],
    ['string.localeCompare()', () => 'a'.localeCompare('b')],
  ])('that calls %s is reported with its line', async (name, extra) => {
    const { property, message } = await failureOf({ ...counter, stateMachine: doing(extra) });
    expect(property).toBe('nondeterminism');
    expect(message).toContain(`apply() calls ${name} at `);
    expect(message).toMatch(new RegExp(HERE));
  });

  it('may use dates in UTC and an explicit locale', async () => {
    const harmless = (): unknown => [
      new Date('2020-01-01T00:00Z').getUTCHours(),
      ['2020-01-05', 'Jan 5 2020 UTC', '5 Jan 2020 10:00 +0100', 'never'].map(Date.parse),
      'a'.localeCompare('b', 'en'),
    ];
    const short = { ...counter, seeds: 1, durationMs: 2_000 };
    await simulate({ ...short, stateMachine: doing(harmless) });
    await simulate({ ...short, stateMachine: doing(() => performance.now()), guards: false });
  });

  it('that throws is reported with the command', async () => {
    const { message, cause } = await failureOf({ ...counter, stateMachine: doing(() => assert.fail('no')) });
    expect(message).toMatch(new RegExp(`apply\\(\\) threw at ${HERE} for the command 1 at index \\d+: no`));
    expect(cause).toBeInstanceOf(assert.AssertionError);
  });

  it.each<[string, unknown]>([
    ['an instance of Counter', new Counter()],
    ['an instance of Map', new Map()],
    ['Infinity', Infinity],
  ])('is reported if a later snapshot contains %s', async (what, extra) => {
    class Holding extends Counter {
      override snapshot(): { value: number; extra: unknown } {
        return { value: this.value, extra: this.value > 0 ? extra : null };
      }
    }
    const { message } = await failureOf({ ...counter, stateMachine: (): Counter => new Holding() });
    expect(message).toContain(`snapshot cannot be stored: snapshot().extra is ${what}, which JSON`);
  });

  it('whose result is not JSON is reported, even if the workload catches every error', async () => {
    const { message } = await failureOf({
      stateMachine: () => Object.assign(new Counter(), { apply: () => NaN }),
      workload: (client) => addOne(client).catch(() => undefined),
    });
    expect(message).toMatch(/no usable result for the command 1 at index \d+: result is NaN/);
  });

  it('that throws only after a restore is reported, and the message blames the restore', async () => {
    class Fragile extends Counter {
      #isRestored = false;
      override apply(amount: number): number {
        assert(!this.#isRestored);
        return super.apply(amount);
      }
      override restore(snapshot: { value: number }): void {
        super.restore(snapshot);
        this.#isRestored = true;
      }
    }
    const { message } = await failureOf({ ...counter, stateMachine: (): Counter => new Fragile() });
    expect(message).toContain('It does so only after restore()');
  });

  it('that shares an object with other instances is reported, with the path of that object', async () => {
    const empty = { amounts: [] as number[] };
    class Sharing extends Counter {
      readonly state = { ...empty };
      override apply(amount: number): number {
        return this.state.amounts.push(amount);
      }
    }
    const { message } = await failureOf({ ...counter, stateMachine: (): Counter => new Sharing() });
    expect(message).toContain('Both hold the same object as stateMachine.state.amounts');
  });

  it('is not blamed when an invariant changes its state', async () => {
    const { message } = await failureOf({ ...counter, invariants: { grows: (one) => ++one.value > 0 } });
    expect(message).toMatch(/^An invariant changed the state .* stateMachine.value was 0, and is 1/);
  });

  it('is reported if its snapshot omits a field that is not in ignoreFields', async () => {
    class Forgetful extends Counter {
      readonly seen = new Map<number, boolean>();
      override apply(amount: number): number {
        this.seen.set(amount, true);
        return super.apply(amount);
      }
    }
    const options = { stateMachine: () => new Forgetful(), workload: addOne, seeds: 1, durationMs: 2_000 };
    expect((await failureOf(options)).message).toContain(
      'stateMachine.seen.get(1) is true, but nothing once',
    );
    await simulate({ ...options, ignoreFields: ['seen'] });
  });

  it('whose snapshot forgets a private field is reported', async () => {
    class Forgetful extends Counter {
      #calls = 0;
      override apply(): number {
        return ++this.#calls;
      }
    }
    const { message } = await failureOf({ ...counter, stateMachine: (): Counter => new Forgetful() });
    expect(message).toMatch(/the result is 1 instead of 2\. .* #private field/);
  });

  it('is reported if its binary snapshot omits part of its state', async () => {
    const forgetful = (): Hidden => new Hidden({ forgets: true });
    const byRead = await failureOf({
      stateMachine: forgetful,
      workload: async ({ replica }) => {
        await replica().propose(Uint8Array.of(7));
        await replica().read(({ sums }) => sums);
      },
    });
    expect(byRead.message).toContain('the value of a read.highest is 0 instead of 7');
    const byDigest = await failureOf({
      stateMachine: () => {
        const machine = forgetful();
        return Object.assign(machine, { digest: () => machine.sums.highest });
      },
      workload: ({ replica }) => replica().propose(Uint8Array.of(7)),
    });
    expect(byDigest.message).toContain('digest() is 7, but 0 once the snapshot is restored');
  });

  it.each<[string, (machine: Hidden, entries: readonly (Entry & ApplyContext)[]) => unknown]>([
    ['come from the first entry of a batch', (_, [first]) => first?.index],
    ['are changed by later entries', ({ sums }) => sums],
  ])('is reported if its results %s', async (_, resultOf) => {
    class Batching extends Hidden {
      readonly takesBatches = true;

      override apply(entries: readonly (Entry & ApplyContext)[]): unknown[] {
        return super.apply(entries).map(() => resultOf(this, entries));
      }
    }
    const { property, message } = await failureOf({
      stateMachine: () => new Batching(),
      workload: ({ replica }) => replica().propose(Uint8Array.of(1)),
    });
    expect(property).toBe('batching');
    expect(message).toContain('Each member splits the log into batches differently');
  });

  it.each<[string, number, (context: ApplyContext, first: ApplyContext) => number]>([
    ['its age, after a quiet time', 1, ({ time }, first) => time - first.time],
    ['the index, after a restore', 2, ({ index }) => index],
    ['the index, after a recovery', 3, ({ index }) => index],
  ])('is reported if it stores a large number in only 31 bits: %s', async (_, seed, numberOf) => {
    class Narrow {
      first: ApplyContext | null = null;
      apply(_: unknown, context: ApplyContext): void {
        Buffer.alloc(4).writeInt32LE(numberOf(context, (this.first ??= context)));
      }
      snapshot(): ApplyContext | null {
        return this.first;
      }
      restore(first: ApplyContext | null): void {
        this.first = first;
      }
    }
    const plan = JSON.stringify(
      chooseMachinePlan(seed, { clients: 1, durationMs: 3_000, maxQuietMs: 2 ** 32 }),
    );
    await expect(
      simulate({ stateMachine: () => new Narrow(), workload: ({ replica }) => replica().propose(1), plan }),
    ).rejects.toThrow(/apply\(\) threw .* out of range/);
  });

  it('is reported if a restore changes its iteration order in a way that affects a result', async () => {
    const machine = (matters: boolean) => () => ({
      items: new Map<string, number>(),
      apply(key: number): unknown {
        this.items.set(String(key), key);
        return matters ? [...this.items.keys()][0] : this.items.size;
      },
      snapshot(): object {
        return Object.fromEntries(this.items);
      },
      restore(items: Record<string, number>): void {
        this.items = new Map(Object.entries(items));
      },
    });
    const workload = async ({
      replica,
      random,
    }: SimulatedClient<ReturnType<ReturnType<typeof machine>>>): Promise<void> =>
      void (await replica().propose(random.below(100)));
    const { message } = await failureOf({ stateMachine: machine(true), workload });
    expect(message).toContain('The order of iteration changes through a snapshot: stateMachine.items');
    await simulate({ stateMachine: machine(false), workload, seeds: 1, durationMs: 3_000 });
  });

  it('is reported if its restore() adds to the existing state', async () => {
    class Merging extends Counter {
      override restore({ value }: { value: number }): void {
        this.value += value;
      }
    }
    const { message } = await failureOf({ ...counter, stateMachine: () => new Merging() });
    expect(message).toContain('restore() must replace the whole state');
  });

  it('is reported if its snapshot() reads the state only after an await', async () => {
    class Late extends ByteCounter {
      override async *snapshot(): AsyncIterable<Uint8Array> {
        await Promise.resolve();
        yield* partsOf(() => Buffer.from(String(this.value)));
      }
    }
    const { property } = await failureOf({
      stateMachine: () => new Late(true),
      workload: async ({ replica }) => void (await replica().propose(Uint8Array.of(1))),
    });
    expect(property).toBe('snapshot');
  });

  it('is reported if its new release has no default for a new field', async () => {
    class Extended extends Counter {
      resets = 0;
      override snapshot(): { value: number; resets: number } {
        return { value: this.value, resets: this.resets };
      }
      override restore(snapshot: { value: number }): void {
        Object.assign(this, { resets: undefined }, snapshot);
      }
    }
    const options = { ...counter, upgradeFrom: () => new Counter() };
    const { message } = await failureOf({ ...options, stateMachine: (): Counter => new Extended() });
    expect(message).toContain('is nothing instead of 0. The snapshot may be of the previous release');
  });

  it('is reported if its previous release receives a new kind of command', async () => {
    const { message } = await failureOf({ ...counter, upgradeFrom: doing(() => assert.fail('unknown')) });
    expect(message).toContain(
      'This member runs the previous release. Propose a new kind of command with the level',
    );
  });

  it('is reported if its new release answers an old command differently', async () => {
    class Doubling extends Counter {
      override apply(amount: number): number {
        return super.apply(2 * amount);
      }
    }
    const { message } = await failureOf({
      ...counter,
      stateMachine: () => new Doubling(),
      upgradeFrom: () => new Counter(),
    });
    expect(message).toMatch(/runs the previous release.* the result is 1 instead of 2/);
  });
});

describe('a workload', () => {
  it('that changes the state in a query is reported', async () => {
    const { message } = await failureOf({
      ...counter,
      workload: async ({ replica }) => void (await replica().read((machine) => machine.value++)),
    });
    expect(message).toMatch(
      /^A query of read\(\) changed the state of n\d: stateMachine.value was 0, and is 1/,
    );
  });

  it('that retries without a session is reported, and the message names that cause', async () => {
    const { property, message } = await failureOf({
      stateMachine: () => new Counter(),
      shared: () => ({ asked: 0 }),
      workload: async ({ replica, shared }) => {
        shared.asked++;
        await replica()
          .propose(1)
          .catch((error: ReplicaError) => (error.retry ? replica().propose(1) : 0));
      },
      atEnd: ({ value }, { asked }) => value <= asked,
    });
    expect(property).toBe('at-end');
    expect(message).toMatch(/Likely cause: After an unknown outcome, client \d proposed 1 again/);
  });

  it('that proposes while a record() is open is told that the model missed the proposal', async () => {
    const { message } = await failureOf({
      ...counter,
      model: counterModel,
      workload: async ({ replica, record }) =>
        void (await Promise.all([
          record(0, () => replica().read(({ value }) => value)),
          replica().propose(1),
        ])),
    });
    expect(message).toMatch(/Likely cause: Client \d proposed 1 .* its own record\(\)/);
  });

  it("that reads a member's local state directly is reported, and the message names that cause", async () => {
    const { property, message } = await failureOf({
      ...counter,
      model: counterModel,
      workload: async ({ replica, record }) => {
        await replica().propose(1);
        await record(0, () => replica().stateMachine.value);
      },
    });
    expect(property).toBe('linearizability');
    expect(message).toMatch(new RegExp(`Likely cause: The workload reads replica.stateMachine at ${HERE}`));
  });

  it.each<[string, (client: SimulatedClient<Counter>) => Promise<void> | void, RegExp]>([
    ['fails an assertion', () => assert.fail('no'), new RegExp(`client \\d threw at ${HERE}: no`)],
    ['uses Math.random', () => void Math.random(), /calls Math.random\(\) at .* Use the `random`/],
    ['uses a real timer', () => delay(1), /calls setTimeout\(\) at .* Use the `sleep`/],
    ['reads a file', async () => void (await readFile(new URL(import.meta.url))), /outside the simulation/],
    ['proposes nothing', () => undefined, /^No command was applied/],
    [
      'never ends',
      async ({ sleep }) => {
        for (;;) await sleep(500);
      },
      /has not ended/,
    ],
    [
      'never yields',
      async ({ isRunning }) => {
        while (isRunning()) await Promise.resolve();
      },
      /loops without waiting/,
    ],
  ])('is reported if it %s', async (_, workload, expected) => {
    expect((await failureOf({ ...counter, workload })).message).toMatch(expected);
  });
});

it('simulate() shrinks a failing run to a minimal run that can be replayed', async () => {
  const options = {
    ...counter,
    invariants: { 'stays small': ({ value }: Counter) => value < 3 },
    timeLimitMs: 600_000,
  };
  const fail = (more: object): Promise<SimulationError> =>
    simulate({ ...options, ...more }).catch((thrown: unknown) => thrown) as Promise<SimulationError>;
  const error = await fail({ seeds: [2] });
  expect(JSON.parse(error.plan)).toMatchObject({ faults: [], clients: 1 });
  expect(error.message).toContain('seeds: [2]');
  expect(error.message.match(/client 1 {2}n\d\.propose\(1\)/g)).toHaveLength(3);
  const [sentence] = error.message.split('\n');
  expect((await fail({ plan: error.plan })).message).toContain(sentence);
});
