import { expect, it } from 'vitest';

import { endOf } from './plain.ts';

it.each<[string, readonly number[], readonly number[]]>([
  ['letters', [97, 98], [97, 99]],
  ['bytes that cannot be higher', [97, 255, 255], [98]],
  ['nothing that could be higher', [255, 255], []],
  ['nothing', [], []],
])('endOf finds the range end for a prefix of %s, without modifying the prefix', (_, prefix, end) => {
  for (const bytes of [Uint8Array.from(prefix), Buffer.from(prefix)]) {
    expect([...endOf(bytes)]).toEqual(end);
    expect([...bytes]).toEqual(prefix);
  }
});
