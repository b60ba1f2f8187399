/**
 * A key or value with one character for each byte, as `atob` returns it. Such strings sort as the store sorts keys, and
 * no decoding can change them.
 */
export type Bytes = string;

const LONE_SURROGATE = /\p{Surrogate}/u;
const CHUNK_BYTES = 8_192;
/** Matches a run of well-formed UTF-8 (RFC 3629 §4), or else a single byte. */
const SEQUENCES =
  // eslint-disable-next-line no-control-regex -- ASCII begins with control characters
  /((?:[\x00-\x7f]|[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f])[\x80-\xbf]|(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}){1,4096})|[^]/g;
/** {@link decode} adds this offset to each byte that is not valid UTF-8, as Python's `surrogateescape` does. */
export const STRAY_BYTE = 0xdc00;

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** The UTF-8 of a text. Throws for an unpaired surrogate, which `TextEncoder` would replace. */
export function encode(text: string): Bytes {
  if (LONE_SURROGATE.test(text))
    throw new Error('The text has an unpaired surrogate, which UTF-8 cannot represent.');
  const array = new TextEncoder().encode(text);
  let bytes = '';
  for (let at = 0; at < array.length; at += CHUNK_BYTES)
    bytes += String.fromCharCode(...array.subarray(at, at + CHUNK_BYTES));
  return bytes;
}

/** Decodes UTF-8 without loss: a byte order mark stays, and each invalid byte becomes an unpaired surrogate. */
export function decode(bytes: Bytes): string {
  return bytes.replace(SEQUENCES, (found, valid: string | undefined) =>
    valid === undefined
      ? String.fromCharCode(STRAY_BYTE + found.charCodeAt(0))
      : decoder.decode(arrayOf(valid)),
  );
}

export function isUtf8(bytes: Bytes): boolean {
  return !LONE_SURROGATE.test(decode(bytes));
}

export function arrayOf(bytes: Bytes): Uint8Array<ArrayBuffer> {
  const array = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) array[at] = bytes.charCodeAt(at);
  return array;
}

/** The first `length` bytes, extended if necessary so that no character is cut in two. */
export function headOf(bytes: Bytes, length: number): Bytes {
  return bytes.slice(0, length) + (/^[\x80-\xbf]{0,3}/.exec(bytes.slice(length, length + 3))?.[0] ?? '');
}

export function hexOf(byte: number): string {
  return byte.toString(16).padStart(2, '0');
}

/** Percent-encodes bytes for the query or fragment of a URL. */
export function percentEncoded(bytes: Bytes): string {
  return bytes.replace(/[^\w.~/-]/g, (byte) => `%${hexOf(byte.charCodeAt(0)).toUpperCase()}`);
}

/** The first key after all keys with a prefix; empty if there is none. */
export function endOf(prefix: Bytes): Bytes {
  let length = prefix.length;
  while (prefix[length - 1] === '\xff') length--;
  return length === 0
    ? ''
    : prefix.slice(0, length - 1) + String.fromCharCode(prefix.charCodeAt(length - 1) + 1);
}
