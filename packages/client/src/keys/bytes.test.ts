import { expect, it } from 'vitest';

import { valueBytes } from './bytes.ts';

it.each(['', '\0', 'a\x7f', 'a\x80', 'café', 'aŁ', '😀', 'a'.repeat(64), 'a'.repeat(65)])(
  'valueBytes encodes %j as UTF-8',
  (text) => {
    expect(valueBytes(text)).toStrictEqual(new TextEncoder().encode(text));
  },
);
