import { crc32 } from 'node:zlib';

import type { KeyItem } from '@seaworthy/client/wire';

const [SPACE, ZERO] = [0x20, 0x30];
/** More than the text of an item's five numbers can take. */
const NUMBERS_BYTES = 128;
/** Small items are collected here, because a call of `crc32` costs more than copying them. */
const pending = Buffer.allocUnsafeSlow(16_384);

/**
 * Continues the CRC-32 `checksum` over items. Each item is the text of its numbers, then its key and its value. Members
 * of different releases are compared by the result, so that must never change.
 */
export function checksumOf(items: Iterable<KeyItem>, checksum: number): number {
  let [sum, at] = [checksum, 0];
  for (const { key, value, createRevision, modRevision, version, lease } of items) {
    const bytes = NUMBERS_BYTES + key.length + value.length;
    if (at + bytes > pending.length) [sum, at] = [crc32(pending.subarray(0, at), sum), 0];
    for (const number of [key.length, createRevision, modRevision, version]) {
      at = writeNumber(number, at);
      pending[at++] = SPACE;
    }
    at = writeNumber(lease, at);
    if (bytes > pending.length) {
      [sum, at] = [crc32(value, crc32(key, crc32(pending.subarray(0, at), sum))), 0];
      continue;
    }
    pending.set(key, at);
    pending.set(value, at + key.length);
    at += key.length + value.length;
  }
  return crc32(pending.subarray(0, at), sum);
}

/** Writes a number as `String` does, and returns the offset after it. */
function writeNumber(number: number, start: number): number {
  if (number >>> 0 !== number) return start + pending.write(String(number), start, 'latin1');
  let end = start + 1;
  for (let limit = 10; number >= limit; limit *= 10) end++;
  for (let at = end - 1, rest = number; at >= start; at--, rest = (rest / 10) >>> 0)
    pending[at] = ZERO + (rest % 10);
  return end;
}
