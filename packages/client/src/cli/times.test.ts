import { expect, it } from 'vitest';

import { timeParser } from './times.ts';

it.each([
  ['5x', {}, 'Expected a time such as 500ms'],
  ['3600', {}, 'Expected a time with a unit, such as 3600s or 3600ms.'],
  ['0s', {}, 'Expected a time above 0.'],
  ['30d', {}, 'Expected a time of at most 24 days.'],
  ['50ms', { minMs: 100 }, 'Expected a time of at least 100 ms.'],
])('the parser of a time option explains why it refuses %s', (text, limits, message) => {
  expect(() => timeParser(limits)(text)).toThrow(message);
});
