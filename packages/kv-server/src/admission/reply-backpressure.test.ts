import { expect, it } from 'vitest';

import { ReplyBackpressure } from './reply-backpressure.ts';

it('queries are carried out in their order, as the client takes the answers, and end with it', () => {
  let unsent = 0;
  const backpressure = new ReplyBackpressure(() => unsent < 3);
  const done: string[] = [];
  const ask = (number: number): void =>
    backpressure.take((isWanted) => {
      unsent++;
      done.push(`${number} ${isWanted}`);
      backpressure.resume();
    });
  for (let number = 1; number <= 9; number++) ask(number);
  expect(done).toEqual(['1 true', '2 true', '3 true']);
  unsent = 1;
  backpressure.resume();
  expect(done.slice(3)).toEqual(['4 true', '5 true']);
  backpressure.close();
  expect(done.slice(5)).toEqual(['6 false', '7 false', '8 false', '9 false']);
});
