// eslint-disable-next-line no-restricted-imports -- a digest is pure
import { createHash } from 'node:crypto';

/**
 * V8 hashes a string of 16 KiB or more only by its length, so a `Map` of many such strings would take quadratic
 * time. Twice this length is still below that threshold.
 */
export const MAX_MAP_KEY_BYTES = 8_000;

/** A string of one character per byte; byte strings are ordered as their strings are. */
export function keyToString(bytes: Uint8Array): string {
  return asBuffer(bytes).toString('latin1');
}

/**
 * The string that represents a key in a `Map`. It is {@link keyToString} or, for a long key, a digest that cannot
 * equal such a string.
 */
export function mapKeyOf(bytes: Uint8Array): string {
  if (bytes.length <= MAX_MAP_KEY_BYTES) return keyToString(bytes);
  return `\u0100${createHash('sha256').update(bytes).digest('base64')}`;
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && Buffer.compare(a, b) === 0;
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export function lengthOf(pieces: readonly Uint8Array[]): number {
  let length = 0;
  // `for of` and destructuring compile to so much bytecode that V8 stops inlining on the put path.
  for (let at = 0; at < pieces.length; at++) length += (pieces[at] as Uint8Array).length;
  return length;
}
