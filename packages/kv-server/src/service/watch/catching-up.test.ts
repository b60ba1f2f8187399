import { decodeChanges, type KeyRange, type Reply } from '@seaworthy/client/wire';
import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { afterEach, expect, it, vi } from 'vitest';

import type { Waiter, WhenWritable } from '../../admission/semaphore.ts';
import { keyToString } from '../../machine/bytes.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { measureChanges, readChanges } from '../../machine/transactions/changes.ts';
import { Watches } from './watches.ts';

const keyOf = (number: number): string => String(number).padStart(5, '0');
const rangeOf = (key: string, end: string | null): KeyRange => ({
  key: Buffer.from(key),
  end: end === null ? null : Buffer.from(end),
});

afterEach(() => vi.restoreAllMocks());

function setUp() {
  const clock = new VirtualClock();
  const machine = new KvStateMachine([1, 2], { spareBytes: 0 });
  const { store } = machine;
  store.keepHistory();
  const watches = new Watches(clock, machine);
  const changes: { readonly key: string; readonly revision: number }[] = [];
  /** Writes keys at one revision. */
  const write = (count: number, keyAt: (at: number) => string): void => {
    store.begin();
    for (const key of new Set(Array.from({ length: count }, (_, at) => keyAt(at)))) {
      store.write(Buffer.from(key), new Uint8Array(40), 0);
      changes.push({ key, revision: store.revision + 1 });
    }
    store.commit();
    machine.onChange();
  };
  const watch = (range: KeyRange, since: number, whenWritable?: WhenWritable): string[] => {
    const heard: string[] = [];
    const onChanges = (reply: Reply): void => {
      if (!reply.ok) return void heard.push(reply.refusal.code);
      for (const { item } of decodeChanges(reply.answer.result ?? new Uint8Array(0)))
        heard.push(`${keyToString(item.key)}@${item.modRevision}`);
    };
    watches.watch(
      { range, since, waitMs: 30_000, previous: false, only: 'all', stays: true },
      onChanges,
      whenWritable,
    );
    return heard;
  };
  /** Counts the changes that are examined. A spy is not used because it would record every call. */
  const countReads = (): { count: number } => {
    const reads = { count: 0 };
    const locationAt = store.journal.locationAt.bind(store.journal);
    store.journal.locationAt = (at) => {
      reads.count++;
      return locationAt(at);
    };
    return reads;
  };
  return { clock, store, changes, write, watch, countReads };
}

it('watches that resume from different revisions share the work of reading the history', () => {
  const { clock, write, watch, countReads } = setUp();
  for (let round = 0; round < 100; round++) write(100, (at) => keyOf(at));
  write(200, (at) => `${keyOf(at)}/`);
  const resume = (number: number): void => {
    const key = `${keyOf(number)}/`;
    const heard = watch(rangeOf(key, number % 2 === 0 ? null : `${key}z`), 1 + (number % 20));
    clock.runDeferred();
    expect(heard).toEqual([`${key}@101`]);
  };
  const reads = countReads();
  resume(0);
  expect(reads.count).toBeLessThan(11_000);
  for (let number = 1; number < 50; number++) resume(number);
  reads.count = 0;
  for (let number = 50; number < 200; number++) resume(number);
  expect(reads.count).toBeLessThan(10_000);
});

it('a page of changes never exceeds its measured size, even while the history is being indexed', () => {
  const { store, write } = setUp();
  for (let round = 0; round < 50; round++) write(100, keyOf);
  write(1, () => 'quiet');
  const request = { range: rangeOf('quiet', null), previous: false, only: 'all' } as const;
  for (let count = 0; count < 30; count++) {
    const measured = measureChanges(store, request, 1);
    expect(readChanges(store, request, 1)?.result.length).toBeLessThanOrEqual(measured);
  }
});

it('watches of single keys do not each scan all changes of a large revision', () => {
  const { clock, write, watch, countReads } = setUp();
  const all = Array.from({ length: 500 }, (_, number) => watch(rangeOf(keyOf(10 * number), null), 0));
  write(5_000, keyOf);
  const reads = countReads();
  clock.runDeferred();
  expect(all).toEqual(all.map((_, number) => [`${keyOf(10 * number)}@1`]));
  expect(reads.count).toBeLessThan(30 * 5_000);
});

it('watches that resume from a few large revisions ago do not all catch up in the same tick', () => {
  const { clock, write, watch, countReads } = setUp();
  write(1_000, keyOf);
  const reads = countReads();
  vi.spyOn(clock, 'monotonicNow').mockImplementation(() => reads.count);
  const all = [1, 2, 3].map((number) => watch(rangeOf(keyOf(number), null), 1));
  expect(all.flat()).toHaveLength(1);
  clock.runDeferred();
  expect(all.flat()).toHaveLength(3);
});

it('each watch gets its changes once and in order, despite slow watches, concurrent writes and compaction', () => {
  const { clock, store, changes, write, watch } = setUp();
  const random = new SeededRandom(1);
  const below = (limit: number): number => random.uint32() % limit;
  const all: { key: string; end: string | null; since: number; heard: string[] }[] = [];
  const turns: Waiter[] = [];
  const stuck = watch(rangeOf('', ''), 1, () => undefined);
  for (let round = 0; round < 6; round++) {
    for (let left = 30; left > 0; left--) write(1 + below(300), () => keyOf(below(2_000)));
    for (let number = 0; number < 60; number++) {
      const first = number === 0 ? 1_900 : below(2_010);
      const [key, end] = [
        keyOf(first),
        number === 0 ? '' : number % 2 === 0 ? null : keyOf(first + below(9)),
      ];
      const since = store.since + 1 + below(30);
      const slowly = number % 5 === 0 ? (turn: Waiter) => void turns.push(turn) : undefined;
      all.push({ key, end, since, heard: watch(rangeOf(key, end), since, slowly) });
    }
    for (clock.runDeferred(); turns.length > 0; clock.runDeferred()) turns.shift()?.(true);
    store.forgetBefore(store.since + 20);
  }
  expect(stuck).toEqual([]);
  for (const { key: from, end, since, heard } of all) {
    const isIn = (key: string): boolean =>
      end === null ? key === from : key >= from && (end === '' || key < end);
    const wanted = changes.filter(({ key, revision }) => revision >= since && isIn(key));
    expect(heard.join()).toBe(wanted.map(({ key, revision }) => `${key}@${revision}`).join());
  }
});
