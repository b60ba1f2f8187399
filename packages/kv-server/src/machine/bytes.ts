// eslint-disable-next-line no-restricted-imports -- a digest is pure
import { createHash } from 'node:crypto';

/**
 * The longest key that is used directly as the key of a `Map`. V8 hashes a string of 16 KiB or more only by its length,
 * so a `Map` with many such strings would take quadratic time. Even twice this limit is still below V8's threshold.
 */
export const MAX_MAP_KEY_BYTES = 8_000;

/** Converts bytes to a string with one character per byte. The strings sort in the same order as the bytes. */
export function keyToString(bytes: Uint8Array): string {
  return asBuffer(bytes).toString('latin1');
}

/**
 * The string that represents a key in a `Map`. For a short key, it is the result of {@link keyToString}. For a long
 * key, it is a digest that cannot equal the string of any short key.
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
