import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { systemClock } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { freePort, until } from '@seaworthy/test-support';
import { expect, it, onTestFinished, vi } from 'vitest';

import type { AnyStateMachine } from '../machine/types.ts';
import type { AppliedDigest } from '../membership/member-record.ts';
import { ReplayCheck } from './replay-check.ts';
import { startReplica } from './start-replica.ts';
import type { ReplicaEvent, ReplicaOptions } from './types.ts';

const LONG = { timeoutMs: 60_000 };

/**
 * A list machine that calls `tell` in the middle of each command whose item is greater than 1. If `tellsOfRestore` is
 * set, `restore` calls it too.
 */
const jsonList = (tell: () => void, tellsOfRestore = false) => ({
  items: [] as number[],
  apply(item: number): number {
    this.items.push(item);
    if (item > 1) tell();
    return this.items.length;
  },
  snapshot(): number[] {
    return this.items;
  },
  restore(items: number[]): void {
    if (tellsOfRestore) tell();
    this.items = items;
  },
});

const binaryList = (tell: () => void) => ({
  items: [] as number[],
  takesBatches: true,
  apply(entries: readonly { data: Uint8Array }[]): null[] {
    this.items.push(...entries.flatMap(({ data }) => [...data]));
    tell();
    return entries.map(() => null);
  },
  async *snapshot(): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(Buffer.from(JSON.stringify(this.items)));
  },
  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.items = JSON.parse(await text(chunks)) as number[];
  },
});

/** Leaves out an item for which `convert` throws. */
const catchingList = (convert: (item: number) => number) => ({
  ...jsonList(quiet),
  apply(item: number): number | null {
    try {
      return this.items.push(convert(item));
    } catch {
      return null;
    }
  },
});

function refuseTwo(item: number): number {
  if (item === 2) throw new ReferenceError('no such item');
  return item;
}

const quiet = (): void => undefined;

async function clusterOf(...ids: readonly string[]) {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-replay-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const cluster: Record<string, string> = {};
  for (const id of ids) cluster[id] = `127.0.0.1:${await freePort()}`;
  return <Machine extends AnyStateMachine>(
    id: string,
    stateMachine: Machine | (() => Machine),
    more: Partial<ReplicaOptions<Machine>> = {},
  ) =>
    startReplica({ id, cluster, dataDirectory: join(directory, id), stateMachine, onEvent: quiet, ...more });
}

/** A stopped cluster of one member that has applied 1, 2 and 3. */
async function withThreeItems({ hasSnapshot = false, hasDigest = true } = {}) {
  const start = await clusterOf('a');
  await using replica = await start('a', jsonList(quiet), hasDigest ? {} : { replay: 'before' });
  await replica.propose(1, LONG);
  if (hasSnapshot) await replica.takeSnapshot();
  for (const item of [2, 3]) await replica.propose(item, LONG);
  return start;
}

it.each([
  { hasSnapshot: false, tellsOfRestore: false },
  { hasSnapshot: false, tellsOfRestore: true },
  { hasSnapshot: true, tellsOfRestore: false },
])(
  'a restart applies each command once if the machine uses the replica during the replay (%o)',
  async (variant) => {
    const start = await withThreeItems(variant);
    const events: ReplicaEvent[] = [];
    const machine = jsonList(() => void replica.status(), variant.tellsOfRestore);
    await using replica = await start('a', machine, { onEvent: (event) => void events.push(event) });
    expect(await replica.propose(4, LONG)).toBe(4);
    expect(machine.items).toEqual([1, 2, 3, 4]);
    expect(events.filter(({ type }) => ['started', 'failed', 'stopped'].includes(type))).toHaveLength(1);
    expect(events).toContainEqual(expect.objectContaining({ code: 'replay_postponed' }));
  },
);

it.each([false, true])(
  'a restart keeps its first replay if the machine caught only harmless errors (snapshot: %s)',
  async (hasSnapshot) => {
    const start = await withThreeItems({ hasSnapshot });
    const tell = (): void => {
      try {
        subscriber();
      } catch {
        // A subscriber must not stop the member.
      }
    };
    await using replica = await start('a', jsonList(tell));
    const subscriber = vi.fn();
    expect(replica.stateMachine.items).toEqual([1, 2, 3]);
    await replica.ready(LONG);
    expect(subscriber).not.toHaveBeenCalled();
  },
);

it.each([{ hasSnapshot: true }, { hasSnapshot: false }])(
  'a replica repeats its first replay if the results differ from the stored results (%o)',
  async (variant) => {
    const start = await withThreeItems(variant);
    const list = jsonList(quiet);
    const machine = {
      ...list,
      apply: (item: number) => ({ length: list.apply(item) }),
      snapshot: () => list.items,
      restore: list.restore.bind(list),
    };
    const onEvent = vi.fn();
    await using replica = await start('a', machine, { onEvent });
    expect(list.items).toEqual([1, 2, 3]);
    expect(await replica.propose(4, LONG)).toEqual({ length: 4 });
    expect(JSON.stringify(onEvent.mock.calls)).toMatch(/replay_postponed.*option replay/);
  },
);

/** The `apply` methods of these machines return nothing, so their results differ from the stored results. */
const FORWARD_ONLY = {
  'merges the snapshot into its state': () => ({
    ...jsonList(quiet),
    apply(item: number): void {
      this.items.push(item);
    },
    restore(items: number[]): void {
      Object.assign(this.items, items);
    },
  }),
  'keeps an index of its items': () => ({
    ...jsonList(quiet),
    seen: new Set<number>(),
    apply(item: number): void {
      if (!this.seen.has(item)) this.items.push(item);
      this.seen.add(item);
    },
  }),
};

for (const [habit, machine] of Object.entries(FORWARD_ONLY))
  it.each([false, true])(
    `a member stores nothing from a second replay if the machine's restore ${habit} (snapshot: %s)`,
    async (hasSnapshot) => {
      const start = await withThreeItems({ hasSnapshot });
      await using stopped = await start('a', machine(), { snapshotEveryEntries: 1 });
      await expect(stopped.read(({ items }) => items, LONG)).rejects.toThrow('must replace the whole state');
      await expect(stopped.closed).rejects.toThrow('option replay');
      await using replica = await start('a', machine(), { replay: 'before' });
      expect(replica.stateMachine.items).toEqual([1, 2, 3]);
    },
  );

it('a member replays its log only once if no digest covers the log', async () => {
  const start = await withThreeItems({ hasDigest: false });
  const onEvent = vi.fn<(event: ReplicaEvent) => void>();
  for (const _ of [1, 2]) {
    await using replica = await start('a', FORWARD_ONLY['keeps an index of its items'](), { onEvent });
    expect(await replica.read(({ items }) => items, LONG)).toEqual([1, 2, 3]);
  }
  const warnings = onEvent.mock.calls
    .map((call) => JSON.stringify(call))
    .filter((line) => line.includes('replay'));
  expect(warnings).toEqual([expect.stringMatching(/replay_unverified.*option replay/)]);
});

it('a member warns if it can compare only the results of its replay, and not the state', async () => {
  const start = await clusterOf('a');
  {
    await using first = await start('a', binaryList(quiet));
    await first.propose(Uint8Array.of(1), LONG);
  }
  const onEvent = vi.fn<(event: ReplicaEvent) => void>();
  await using replica = await start('a', binaryList(quiet), { onEvent });
  await replica.ready(LONG);
  expect(onEvent).toHaveBeenCalledWith(expect.objectContaining({ code: 'replay_unverified' }));
});

/** A list machine whose snapshot contains the time, and so differs at each call. */
const timedList = (list: Pick<ReturnType<typeof catchingList>, 'items' | 'apply' | 'restore'>) => ({
  apply: (item: number) => list.apply(item),
  snapshot: () => ({ items: list.items, savedAt: performance.now() }),
  restore: ({ items = [] }: { items?: number[] }) => list.restore(items),
});

it('a snapshot that contains the current time is not treated as evidence of a wrong replay', async () => {
  const start = await withThreeItems();
  const convert = vi.fn((item: number) => item);
  await using replica = await start('a', timedList(catchingList(convert)));
  await replica.ready(LONG);
  expect(convert).toHaveBeenCalledTimes(3);
});

it('a member accepts a second replay even if the snapshot contains the current time', async () => {
  const start = await withThreeItems();
  const list = catchingList((item) => item * rates.unit);
  await using replica = await start('a', timedList(list));
  const rates = { unit: 1 };
  expect(await replica.read(() => list.items, LONG)).toEqual([1, 2, 3]);
});

it('a member stops if no digest covers the log and its two replays give different results', async () => {
  const start = await withThreeItems({ hasDigest: false });
  let nextId = 1;
  const list = jsonList(() => void replica.status());
  await using replica = await start('a', { ...list, apply: (item: number) => (list.apply(item), nextId++) });
  await expect(replica.read(() => nextId, LONG)).rejects.toThrow('the results matched neither');
});

it('a member that had committed more than it had applied replays only once', async () => {
  const start = await withThreeItems();
  const captured = vi.spyOn(ReplayCheck.prototype, 'capture');
  onTestFinished(() => captured.mockRestore());
  const behind = await start('a', jsonList(quiet));
  captured.mockReturnValue(captured.mock.results.at(-1)?.value as AppliedDigest);
  await behind.propose(4, LONG);
  await behind.stop();
  captured.mockRestore();
  const convert = vi.fn((item: number) => (item < 4 ? item : item * rates.unit));
  await using replica = await start('a', catchingList(convert));
  const rates = { unit: 1 };
  expect(await replica.read(({ items }) => items, LONG)).toEqual([1, 2, 3, 4]);
  expect(convert).toHaveBeenCalledTimes(4);
});

it('a member discards a stored digest that became outdated while it ran with the replay option', async () => {
  const start = await withThreeItems();
  const declared = await start('a', jsonList(quiet), { replay: 'before' });
  await declared.propose(4, LONG);
  await declared.stop();
  await using replica = await start('a', jsonList(quiet));
  expect(replica.stateMachine.items).toEqual([1, 2, 3, 4]);
});

it.each([
  ['before', [1, 2, 3]],
  ['after', []],
] as const)(
  'with the replay option, a member applies the log once, %s startReplica resolves',
  async (replay, atStart) => {
    const start = await withThreeItems({ hasDigest: false });
    const emit: unknown = Reflect.get(process, 'emit');
    const seen: unknown[] = [];
    await using replica = await start(
      'a',
      jsonList(() => void seen.push(Reflect.get(process, 'emit'))),
      { replay },
    );
    expect(replica.stateMachine.items).toEqual(atStart);
    expect(await replica.propose(0, LONG)).toBe(4);
    expect(seen).toEqual([emit, emit]);
  },
);

it('startReplica rejects if the machine throws during a replay that the replay option requested', async () => {
  const start = await withThreeItems();
  await expect(
    start(
      'a',
      jsonList(() => expect.unreachable()),
      { replay: 'before' },
    ),
  ).rejects.toMatchObject({ code: 'apply_failed' });
});

it('a second replay resets a binary machine, without calling its factory again', async () => {
  const start = await clusterOf('a');
  const first = await start('a', binaryList(quiet));
  await Promise.all([1, 2, 3].map((item) => first.propose(Uint8Array.of(item), LONG)));
  await first.stop();
  let machines = 0;
  await using replica = await start('a', () => (machines++, binaryList(() => subscribers.clear())));
  const subscribers = new Set();
  expect(await replica.read(({ items }) => items, LONG)).toEqual([1, 2, 3]);
  expect(machines).toBe(1);
});

it.each([{ snapshotEveryEntries: 1_000 }, { snapshotEveryEntries: 1 }])(
  'no command is lost if the machine swallows an error from an uninitialized constant (%o)',
  async (options) => {
    const start = await withThreeItems();
    const machine = catchingList((item) => item * rates.unit);
    await using replica = await start('a', machine, options);
    const rates = { unit: 1 };
    expect(await replica.read(({ items }) => items, LONG)).toEqual([1, 2, 3]);
  },
);

it('when several replicas start together, only those that need a second replay postpone it', async () => {
  const [one, two, three] = await Promise.all([withThreeItems(), withThreeItems(), withThreeItems()]);
  async function startLate(start: typeof one) {
    const replica = await start('a', () => catchingList((item) => item * rates.unit));
    const rates = { unit: 1 };
    return replica;
  }
  const [a, b, c] = await Promise.all([
    startLate(one),
    startLate(two),
    three('a', catchingList(refuseTwo)).then((replica) => ({
      replica,
      items: [...replica.stateMachine.items],
    })),
  ]);
  for (const replica of [a, b, c.replica]) onTestFinished(() => replica.stop());
  expect(c.items).toEqual([1, 3]);
  for (const replica of [a, b]) expect(await replica.read(({ items }) => items, LONG)).toEqual([1, 2, 3]);
});

it.each<[string, (use: () => void) => void]>([
  ['a promise', (use) => void Promise.resolve().then(use)],
  ['a microtask', queueMicrotask],
  ['the next tick', (use) => process.nextTick(use)],
])('the process survives if a constant that is not initialized yet is used in %s', async (_, later) => {
  const start = await withThreeItems();
  const emit: unknown = Reflect.get(process, 'emit');
  const machine = jsonList(() => later(() => void told.push(machine.items.length)), true);
  await using replica = await start('a', machine);
  const told: number[] = [];
  expect(Reflect.get(process, 'emit')).toBe(emit);
  expect(await replica.propose(4, LONG)).toBe(4);
  await until('the reset and three commands', () => told.length === 4);
});

it('a member repeats a reset if restore may have swallowed an error from an uninitialized constant', async () => {
  const start = await withThreeItems();
  const machine = {
    ...jsonList(() => void replica.status()),
    restore(items: number[]): void {
      try {
        this.items = copy(items);
      } catch {
        // The state stays as it is.
      }
    },
  };
  await using replica = await start('a', machine);
  const copy = (items: number[]): number[] => [...items];
  expect(await replica.read(({ items }) => items, LONG)).toEqual([1, 2, 3]);
});

it('a member with a postponed replay regains its state without a majority', async () => {
  const start = await clusterOf('a', 'b');
  const [a, b] = await Promise.all([start('a', jsonList(quiet)), start('b', jsonList(quiet))]);
  for (const item of [1, 2, 3]) await a.propose(item, LONG);
  await a.stop();
  await b.stop();
  const machine = jsonList(() => void replica.status());
  await using replica = await start('a', machine, { heartbeatMs: 10, electionTimeoutMs: 50 });
  expect(machine.items).toEqual([1, 2]);
  await until('the replay', () => machine.items.join() === '1,2,3');
});

it('a member stops if its machine throws in the second replay too', async () => {
  const start = await withThreeItems();
  const machine = jsonList(() => {
    throw new Error('a bug');
  });
  await using replica = await start('a', machine);
  await expect(replica.closed).rejects.toMatchObject({ code: 'apply_failed' });
});

it('the events of the replay reach a listener that uses the replica', async () => {
  const start = await clusterOf('a');
  const first = await start('a', { ...jsonList(quiet), level: 2 });
  await first.propose(1, { ...LONG, level: 2 });
  await first.stop();
  const levels: number[] = [];
  const onEvent = ({ type }: ReplicaEvent): void => void (type === 'level' && levels.push(replica.level));
  await using replica = await start('a', { ...jsonList(quiet), level: 2 }, { onEvent });
  await replica.ready(LONG);
  expect(levels).toEqual([2]);
});

it('the events of the replay are delivered before any task that could answer a call', async () => {
  const start = await clusterOf('a');
  const first = await start('a', { ...jsonList(quiet), level: 2 });
  await first.propose(1, { ...LONG, level: 2 });
  await first.stop();
  const types: string[] = [];
  let hasReplica = false;
  // One of these tasks is always queued, just as a busy node always has a step queued.
  const atFirstTask = new Promise((resolve) => {
    const task = (): void => (hasReplica ? resolve([...types]) : systemClock.defer(task));
    task();
  });
  const onEvent = ({ type }: ReplicaEvent): void => void types.push(type);
  const starting = start('a', { ...jsonList(quiet), level: 2 }, { onEvent });
  await using _ = await starting.finally(() => (hasReplica = true));
  expect(await atFirstTask).toContain('level');
});

it('a replica starts on a virtual clock that the test advances only after the start', async () => {
  const start = await withThreeItems();
  const clock = new VirtualClock();
  const replica = await start('a', jsonList(quiet), { clock });
  await until('the replay', () => (clock.advance(10), replica.stateMachine.items.length === 3));
  let isStopped = false;
  void replica.stop().then(() => (isStopped = true));
  await until('the stop', () => (clock.advance(10), isStopped));
});

it('with the replay option, a replica computes no digest before startReplica resolves', async () => {
  const start = await clusterOf('a', 'b');
  let digests = 0;
  const counting = () => ({ ...jsonList(quiet), digest: () => (digests++, 0) });
  const [a, b] = await Promise.all(['a', 'b'].map((id) => start(id, counting, { compareEveryMs: 20 })));
  await a?.ready(LONG);
  // An idle cluster ends its log with a checkpoint.
  await until('a checkpoint at the end of both logs', () =>
    [a, b].every((replica) => {
      const compared = /^\S*compared\S* (\d+)$/m.exec(replica?.metrics() ?? '')?.[1];
      return Number(compared) === replica?.status()?.last;
    }),
  );
  const [follower, leader] = a?.status()?.role === 'leader' ? [b, a] : [a, b];
  await follower?.stop();
  await leader?.stop();
  digests = 0;
  await using _ = await start(follower === a ? 'a' : 'b', counting, { replay: 'before' });
  expect(digests).toBe(0);
});
