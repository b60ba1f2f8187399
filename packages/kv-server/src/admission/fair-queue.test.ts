import { expect, it } from 'vitest';

import { FairQueue, type Requester } from './fair-queue.ts';

it.each<[string, (at: number) => Requester]>([
  ['another address that tries many users', (at) => ['far', `user ${at}`]],
  ['another user at the same address', () => ['near', 'other']],
])('a fair queue serves a new requester second, although the queue is full of %s', (_, requesterOf) => {
  const queue = new FairQueue<string>(8);
  const flood = (): (string | undefined)[] =>
    Array.from({ length: 20 }, (_item, at) => queue.add(requesterOf(at), 'guess'));
  expect(flood().filter((dropped) => dropped === undefined)).toHaveLength(8);
  expect(queue.add(['near', 'ann'], 'login')).toBe('guess');
  expect(flood()).not.toContain('login');
  const served = Array.from({ length: 9 }, () => queue.take());
  expect(served).toEqual(['guess', 'login', ...Array<string>(6).fill('guess'), undefined]);
});

it("a fair queue drops the newest item if requesters are tied, and keeps each requester's items in order", () => {
  const queue = new FairQueue<number>(2);
  expect([1, 2, 3].map((item) => queue.add([String(item), ''], item))).toEqual([undefined, undefined, 3]);
  expect([queue.take(), queue.take()]).toEqual([1, 2]);
  expect([4, 5, 6].map((item) => queue.add(['', ''], item))).toEqual([undefined, undefined, 6]);
  expect([queue.take(), queue.take()]).toEqual([4, 5]);
});
