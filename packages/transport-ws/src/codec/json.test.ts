import { expect, it } from 'vitest';

import { numberField } from './json.ts';

it.each([0, 1, Number.MAX_SAFE_INTEGER])('takes %d for a whole number', (term) => {
  expect(numberField('offer', { term }, 'term')).toBe(term);
});

it.each([-1, 0.5, 2 ** 53, '1', null])('refuses %j as a whole number', (term) => {
  expect(() => numberField('offer', { term }, 'term')).toThrow('expected a whole number as "term"');
});
