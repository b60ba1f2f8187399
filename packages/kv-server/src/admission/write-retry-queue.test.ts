import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { WriteRetryQueue } from './write-retry-queue.ts';

it('the queue lets writes wait in order for capacity, and gives up on writes that wait too long', () => {
  const clock = new VirtualClock();
  let capacity = 0;
  const line = new WriteRetryQueue(clock, () => capacity > 0);
  const happened: string[] = [];
  const enter = (name: string, timeoutMs = 1_000, bytes = 1): void =>
    line.enter({
      bytes,
      endsAt: clock.monotonicNow() + timeoutMs,
      run: () => {
        capacity--;
        happened.push(name);
      },
      giveUp: () => happened.push(`not ${name}`),
    });
  enter('a');
  line.close();
  for (const name of ['b', 'c', 'd']) enter(name);
  enter('e', 100);
  enter('too long', 1_000, 2 ** 30);
  expect(happened).toEqual(['a', 'not too long']);
  clock.advance(50);
  expect(happened).toHaveLength(2);
  capacity = 2;
  clock.advance(50);
  expect(happened.slice(2)).toEqual(['b', 'c']);
  clock.advance(100);
  capacity = 5;
  clock.advance(50);
  expect(happened.slice(4)).toEqual(['d', 'not e']);
  enter('f');
  expect(happened.at(-1)).toBe('f');
});
