/** Orders bytes as the store orders keys: negative if `a` comes first, 0 if they are equal. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at++) if (a[at] !== b[at]) return (a[at] as number) - (b[at] as number);
  return a.length - b.length;
}

/** The number of arguments that a function can take is limited. */
const CHUNK_BYTES = 8_192;

/**
 * Converts bytes to a string with one character per byte. The string can serve as a `Map` key: different bytes give
 * different strings, and the strings sort as the bytes do.
 */
export function binaryString(bytes: Uint8Array): string {
  if (bytes.length <= CHUNK_BYTES) return Reflect.apply(String.fromCharCode, null, bytes) as string;
  let text = '';
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES)
    text += binaryString(bytes.subarray(at, at + CHUNK_BYTES));
  return text;
}

/**
 * Whether a text has U+FFFD, which Node.js puts in place of bytes that are not UTF-8, or a lone surrogate, which turns
 * into U+FFFD when it is encoded. Either way, different inputs end up as the same text.
 */
export function isGarbled(text: string): boolean {
  return /[\uFFFD\p{Surrogate}]/u.test(text);
}
