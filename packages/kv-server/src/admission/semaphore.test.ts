import { expect, it } from 'vitest';

import { Semaphore } from './semaphore.ts';

it('a semaphore runs queries in order as the client reads the answers, until the client disconnects', () => {
  let unsent = 0;
  const backpressure = new Semaphore(() => unsent < 3);
  const done: string[] = [];
  const ask = (number: number): boolean =>
    backpressure.take((isWanted) => {
      unsent++;
      done.push(`${number} ${isWanted}`);
      backpressure.release();
    });
  for (let number = 1; number <= 9; number++) ask(number);
  expect(done).toEqual(['1 true', '2 true', '3 true']);
  unsent = 1;
  backpressure.release();
  expect(done.slice(3)).toEqual(['4 true', '5 true']);
  backpressure.close();
  expect(done.slice(5)).toEqual(['6 false', '7 false', '8 false', '9 false']);
});

it('a semaphore queues writes in order, and admits an oversized write only on its own', () => {
  const writes = Semaphore.of(() => 10);
  const begun: string[] = [];
  const take = (name: string, bytes: number): boolean => writes.take(() => begun.push(name), bytes);
  expect([take('a', 20), take('b', 6), take('c', 6)]).toEqual([true, false, false]);
  writes.release(20);
  expect(begun).toEqual(['a', 'b']);
  writes.release(6);
  expect(begun).toEqual(['a', 'b', 'c']);
  expect(take('d', 4)).toBe(true);
});
