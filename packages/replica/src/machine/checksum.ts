/** The checksum of empty input, with which every checksum starts. */
export const EMPTY_CHECKSUM = 0x811c9dc5;

const PRIME = 0x01000193;

/**
 * A 32-bit FNV-1a checksum over bytes, or over the UTF-16 code units of a string, and then over their count.
 */
export function checksumOf(data: string | Uint8Array): number {
  const sum =
    typeof data === 'string'
      ? withText(EMPTY_CHECKSUM, data, 0, data.length)
      : withBytes(EMPTY_CHECKSUM, data);
  return Math.imul(sum ^ data.length, PRIME) >>> 0;
}

/** Continues FNV-1a over a range of a text. */
export function withText(before: number, text: string, from: number, to: number): number {
  let sum = before | 0;
  for (let at = from; at < to; at++) sum = Math.imul(sum ^ text.charCodeAt(at), PRIME);
  return sum;
}

/** Continues FNV-1a over bytes. The sum is signed, so that V8 keeps the loop in integer registers. */
function withBytes(before: number, bytes: Uint8Array): number {
  const { length } = bytes;
  let sum = before | 0;
  for (let at = 0; at < length; at++) sum = Math.imul(sum ^ (bytes[at] as number), PRIME);
  return sum;
}

/**
 * Mixes a 32-bit value into a checksum, with the finalizer of MurmurHash3. Changing exactly one argument always changes
 * the result.
 */
export function mix(before: number, value: number): number {
  let sum = (Math.imul(before, 0x9e3779b1) + value) | 0;
  sum = Math.imul(sum ^ (sum >>> 16), 0x85ebca6b);
  sum = Math.imul(sum ^ (sum >>> 13), 0xc2b2ae35);
  return sum ^ (sum >>> 16);
}
