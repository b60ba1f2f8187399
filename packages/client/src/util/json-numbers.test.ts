import { expect, it } from 'vitest';

import { findRoundedNumber } from './json-numbers.ts';

it.each([
  '9007199254740993',
  '-1234567890123456789',
  // A double holds 2^60, but JavaScript writes it with other digits.
  '1152921504606846976',
  '9007199254740993.0',
  '1234567890.1234567891',
  '1e400',
  '1e-400',
])('the number %s is found to be rounded', (number) => {
  expect(findRoundedNumber(`{"a\\"": "\\\\", "b": [1, ${number}]}`)).toBe(number);
});

it.each([
  '9007199254740992',
  '1152921504606847000',
  '1.50000000000000000000',
  '0.30000000000000004',
  '0.10000000000000001',
  '1E+300',
  '"9007199254740993"',
  '"\\" 9007199254740993"',
])('the JSON %s has no number that is rounded', (json) => {
  expect(findRoundedNumber(json)).toBeUndefined();
});
