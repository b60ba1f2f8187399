import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import { describe, expect, it } from 'vitest';

import { logIndex, term, type Entry } from '../raft/types.ts';
import { settlePromises, VirtualClock } from '../testing/virtual-clock.ts';
import { Applier, type ApplierPace } from './applier.ts';

const NO_LOG = { store: { read: () => Promise.resolve(null) }, durable: () => logIndex(0) };

it('the applier frees the entries of a long replay as it applies them', async () => {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  const machine = {
    apply: (entries: readonly Entry[]) => entries.map(() => null),
    snapshot: () => new Uint8Array(0),
    restore: () => Promise.resolve(),
  };
  const ignore = (): void => undefined;
  const events = { onApplied: ignore, onRestored: ignore, onError: ignore };
  const applier = new Applier(
    machine,
    { clock: new VirtualClock(), sliceMs: 50 },
    logIndex(0),
    NO_LOG,
    events,
  );
  const replay = (): WeakRef<Entry>[] => {
    const entries = Array.from({ length: 2_000 }, (_, at): Entry => {
      return { index: logIndex(at + 1), term: term(1), kind: 'command', data: new Uint8Array(1) };
    });
    applier.enqueue(entries, false);
    return entries.map((entry) => new WeakRef(entry));
  };
  const entries = replay();
  // The target of a weak reference stays alive at least until the end of the task that created the reference.
  await new Promise((resolve) => setImmediate(resolve));
  collectGarbage();
  expect(applier.applied).toBe(1_024);
  expect(entries.filter((entry) => entry.deref() !== undefined).length).toBeLessThan(1_000);
});

it('the applier keeps only a small part of a long backlog in memory, and reads the rest from the log', async () => {
  const [clock, data] = [new VirtualClock(), new Uint8Array(1_048_576)];
  const entryAt = (index: number): Entry => ({
    index: logIndex(index),
    term: term(1),
    kind: 'command',
    data,
  });
  const [read, applied]: [number[], unknown[]] = [[], []];
  const store = { read: async (from: number) => (read.push(from), [entryAt(from)]) };
  const machine = {
    apply: (entries: readonly Entry[]) => entries.map(({ index }) => index),
    restore: () => Promise.resolve(),
  };
  const applier = new Applier(
    machine,
    { clock, sliceMs: 50 },
    logIndex(0),
    { store, durable: () => logIndex(90) },
    {
      onApplied: (_commands, results) => applied.push(...results),
      onRestored: () => undefined,
      onError: (error) => applied.push(error),
    },
  );
  const all = Array.from({ length: 100 }, (_, at) => at + 1);
  for (const index of all) applier.enqueue([entryAt(index)], true);
  expect(applier.queuedBytes).toBe(100 * data.length);
  for (const _ of all) {
    clock.runDeferred();
    await settlePromises();
  }
  expect([applied, read, applier.queuedBytes]).toEqual([all, all.slice(8, 90), 0]);
});

/**
 * An applier whose state machine spends as many milliseconds on a command as the value of the command's byte, plus
 * `callMs` on each batch.
 */
class Timed {
  readonly batches: number[] = [];
  readonly results: number[] = [];
  readonly errors: unknown[] = [];
  readonly applier: Applier<number>;
  longestTurnMs = 0;
  #now = 0;
  #turnBegan = 0;
  #last = 0;
  readonly #deferred: (() => void)[] = [];

  constructor(callMs = 0, applyGate?: ApplierPace['applyGate']) {
    const clock = Object.assign(new VirtualClock(), {
      monotonicNow: () => this.#now,
      defer: (run: () => void) => void this.#deferred.push(run),
    });
    const apply = (entries: readonly Entry[]): number[] => {
      this.batches.push(entries.length);
      this.#now += entries.reduce((sum, { data }) => sum + (data[0] as number), callMs);
      this.longestTurnMs = Math.max(this.longestTurnMs, this.#now - this.#turnBegan);
      return entries.map(({ index }) => index);
    };
    const machine = { apply, restore: () => Promise.resolve() };
    this.applier = new Applier(machine, { clock, sliceMs: 50, applyGate }, logIndex(0), NO_LOG, {
      onApplied: (_commands, results) => this.results.push(...results),
      onRestored: () => undefined,
      onError: (error) => this.errors.push(error),
    });
  }

  commit(count: number, eachMs: number): void {
    const entries = Array.from({ length: count }, (): Entry => {
      return { index: logIndex(++this.#last), term: term(1), kind: 'command', data: Uint8Array.of(eachMs) };
    });
    this.applier.enqueue(entries, false);
  }

  /** Runs the event loop until nothing is left, and then lets `idleMs` pass. */
  run(idleMs = 0): void {
    while (this.#deferred.length > 0) {
      this.#turnBegan = this.#now;
      this.#deferred.shift()?.();
    }
    this.#turnBegan = this.#now += idleMs;
  }
}

describe('the applier', () => {
  it('applies a burst of slow commands in short turns, and applies each command once', () => {
    const timed = new Timed();
    timed.commit(3_000, 2);
    timed.run();
    expect(timed.longestTurnMs).toBeLessThanOrEqual(100);
    expect(timed.results).toEqual(Array.from({ length: 3_000 }, (_, at) => at + 1));
    expect(timed.applier.queuedBytes).toBe(0);
  });

  it('does not assume that commands after an idle period are as fast as earlier commands', () => {
    const timed = new Timed();
    timed.commit(3_000, 0);
    timed.run(1_000);
    timed.commit(3_000, 20);
    timed.run();
    expect(timed.longestTurnMs).toBeLessThanOrEqual(160);
  });

  it('blocks for less than an election timeout when slow commands directly follow quick commands', () => {
    const timed = new Timed();
    timed.commit(3_000, 0);
    timed.commit(3_000, 2);
    timed.run();
    expect(timed.longestTurnMs).toBeLessThanOrEqual(300);
  });

  it('shares one time budget among all commits in the same turn of the event loop', () => {
    const timed = new Timed();
    for (let message = 0; message < 200; message++) timed.commit(5, 2);
    timed.run();
    expect(timed.longestTurnMs).toBeLessThanOrEqual(100);
    expect(timed.results).toHaveLength(1_000);
  });

  it('keeps batches large for a state machine that commits each batch to disk', () => {
    const timed = new Timed(20);
    timed.commit(3_000, 0);
    timed.run();
    expect(timed.batches.length).toBeLessThan(45);
  });

  it('ends a batch at the size that applyGate returns, and waits while the gate is closed', async () => {
    let open = (): void => undefined;
    let closed: Promise<void> | null = new Promise((resolve) => (open = resolve));
    const timed = new Timed(0, ([first]) => (first?.index === 1 ? 3 : (closed ?? 100)));
    timed.commit(5, 0);
    timed.commit(1, 0);
    timed.run();
    expect([timed.applier.applied, timed.applier.queuedBytes]).toEqual([3, 3]);
    closed = null;
    open();
    await settlePromises();
    timed.run();
    expect(timed.results).toEqual([1, 2, 3, 4, 5, 6]);
  });

  it('does not apply the rest of a burst after it has been stopped', () => {
    const timed = new Timed();
    timed.commit(3_000, 2);
    const before = timed.batches.length;
    timed.applier.stop();
    timed.run();
    expect(timed.batches).toHaveLength(before);
  });

  it('fails with invalid_argument if the gate would never let an entry through', () => {
    const timed = new Timed(0, () => 0);
    timed.commit(1, 0);
    expect(timed.errors).toMatchObject([{ code: 'invalid_argument' }]);
  });
});
