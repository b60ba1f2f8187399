import { expect, it } from 'vitest';

import { numberField } from './json.ts';

it.each([0, 1, Number.MAX_SAFE_INTEGER])('numberField accepts %d as a whole number', (term) => {
  expect(numberField('offer', { term }, 'term')).toBe(term);
});

it.each([-1, 0.5, 2 ** 53, '1', null])(
  'numberField refuses %j, which is not a safe non-negative integer',
  (term) => {
    expect(() => numberField('offer', { term }, 'term')).toThrow('expected a whole number as "term"');
  },
);
