import { expect, it } from 'vitest';

import { findWord } from './find-word.ts';

it.each([
  ['k12 k1', 'k1', 4],
  ['1.5 5.0 15 5.', '5', 11],
  ['r1.20 "r1.2"', 'r1.2', 7],
  ['+a+b', '+b', 2],
  ['anything', '', -1],
])('findWord searches %j for the word %j and returns %i', (text, word, at) => {
  expect(findWord(text, word)).toBe(at);
});
