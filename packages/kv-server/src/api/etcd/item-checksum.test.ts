import { crc32 } from 'node:zlib';

import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { checksumOf } from './item-checksum.ts';

it('the checksum of items is that of their numbers, keys and values, one after another', () => {
  const random = new SeededRandom(1);
  const number = (): number =>
    random.pick([0, 9, 10, 99, 1e9, random.uint32(), 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 1, 2 ** 62]);
  const bytes = (): Buffer =>
    Buffer.alloc(random.below(random.pick([1, 40, 40, 9_000, 20_000])), random.below(256));
  for (let left = 200; left > 0; left--) {
    const items = Array.from({ length: random.below(30) }, () => ({
      key: bytes(),
      value: bytes(),
      createRevision: number(),
      modRevision: number(),
      version: number(),
      lease: number(),
    }));
    const pieces = items.flatMap(({ key, value, createRevision, modRevision, version, lease }) => [
      Buffer.from([key.length, createRevision, modRevision, version, lease].join(' ')),
      key,
      value,
    ]);
    expect(checksumOf(items, crc32('before'))).toBe(crc32(Buffer.concat([Buffer.from('before'), ...pieces])));
  }
});
