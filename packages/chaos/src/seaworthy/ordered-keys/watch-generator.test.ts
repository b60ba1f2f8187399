import { SeededRandom } from '@seaworthy/core/internal';
import { expect, it } from 'vitest';

import { WatchGenerator } from './watch-generator.ts';

it('the generator resumes with a new watch if the previous watch ended because no server would serve it', () => {
  const random = new SeededRandom(1);
  const generator = new WatchGenerator({ revision: 0, watchedThrough: 0, tokens: 0 }, 0);
  const poll = generator.next(0, random);
  generator.observe(0, poll, { type: 'ok', answer: { did: 'watch', told: [], through: 7 } });
  expect(generator.next(0, random)).toEqual(poll);
  generator.observe(0, poll, { type: 'fail', error: 'unavailable: no server serves the watch' });
  expect(generator.next(0, random)).toMatchObject({ request: { watch: { id: 'w1', since: 8 } } });
});
