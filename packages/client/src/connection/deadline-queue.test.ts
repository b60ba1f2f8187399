import { beforeEach, expect, it } from 'vitest';
import { VirtualClock } from '../testing/virtual-clock.test.support.ts';
import { DeadlineQueue, type Expiring, type DeadlineEntry } from './deadline-queue.ts';

let clock: VirtualClock;
let open: DeadlineQueue<Expiring>;
let expired: [name: string, at: number][];

beforeEach(() => {
  clock = new VirtualClock();
  open = new DeadlineQueue(clock, 100);
  expired = [];
});

function add(name: string, timeoutMs = 100): DeadlineEntry<Expiring> {
  return open.add({
    timeoutMs,
    expire: () => {
      expired.push([name, clock.monotonicNow()]);
    },
  });
}

it('the queue expires each item at its deadline, with one timer per distinct timeout', async () => {
  add('a');
  await clock.advance(30);
  add('b');
  add('c', 20);
  add('d', 500);
  add('e', 500);
  expect([clock.timers, open.size]).toEqual([3, 5]);
  await clock.advance(1000);
  expect(expired).toEqual([
    ['c', 50],
    ['a', 100],
    ['b', 130],
    ['d', 530],
    ['e', 530],
  ]);
  expect([clock.timers, open.size]).toEqual([0, 0]);
});

it('the deadline queue expires no item early, and no item that was removed', async () => {
  const first = add('a');
  await clock.advance(60);
  add('b');
  open.remove(first);
  open.remove(first);
  expect(open.size).toBe(1);
  await clock.advance(99);
  expect(expired).toEqual([]);
  await clock.advance(1);
  expect(expired).toEqual([['b', 160]]);
});

it('the queue stays in order whichever item is removed', async () => {
  const places = [];
  for (const name of 'abcde') {
    places.push(add(name));
    await clock.advance(10);
  }
  for (const place of [0, 2, 4]) open.remove(places[place] as DeadlineEntry<Expiring>);
  add('f');
  await clock.advance(1000);
  expect(expired).toEqual([
    ['b', 110],
    ['d', 130],
    ['f', 150],
  ]);
});

it('the queue expires all overdue items after the process was paused', async () => {
  add('a');
  await clock.advance(10);
  add('b');
  clock.freeze(500);
  await clock.advance(0);
  expect(expired).toEqual([
    ['a', 510],
    ['b', 510],
  ]);
});

it('the queue holds items without a deadline, and sets no timer for them', async () => {
  add('a', Infinity);
  expect(clock.timers).toBe(0);
  await clock.advance(1e9);
  expect([expired, open.size]).toEqual([[], 1]);
});

it('the queue keeps no state for a rare timeout once its items are gone', () => {
  for (let turn = 0; turn < 100; turn++) open.remove(add('a', 1000 + turn));
  expect(clock.timers).toBe(0);
});

it('clearing the queue returns all items and stops the timers', async () => {
  const places = [add('a'), add('b', Infinity), add('c', 7)];
  expect(new Set(open.clear())).toEqual(new Set(places.map(({ item }) => item)));
  for (const place of places) open.remove(place);
  expect([open.size, clock.timers]).toEqual([0, 0]);
  await clock.advance(1000);
  expect(expired).toEqual([]);
});

it('the deadline queue spreads a large number of expirations over several ticks, so that answers can arrive in between', async () => {
  for (let more = 0; more < 2_500; more++) add('a');
  const last = add('b');
  clock.schedule(99, () => {
    clock.freeze(1);
    clock.defer(() => {
      clock.defer(() => {
        open.remove(last);
      });
    });
  });
  await clock.advance(1_000);
  expect([expired.length, open.size, clock.timers]).toEqual([2_500, 0, 0]);
});
