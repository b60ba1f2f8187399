import { invalidArgument } from '../errors.ts';

/** A key or a value: bytes as they are, or text, which is stored as UTF-8. */
export type Bytes = string | Uint8Array;

const encoder = new TextEncoder();
/**
 * V8 keeps an array of up to this many bytes on its heap. `TextEncoder` always allocates outside the heap, which costs
 * many times as much.
 */
const SHORT_TEXT = 64;

/** A key's bytes. */
export function keyBytes(key: Bytes): Uint8Array {
  const bytes = toBytes(key, 'a key');
  if (bytes.length === 0) throw invalidArgument('a key has at least one byte');
  return bytes;
}

export function valueBytes(value: Bytes): Uint8Array {
  return toBytes(value, 'a value');
}

function toBytes(input: Bytes, name: string): Uint8Array {
  if (typeof input === 'string') {
    const ascii = input.length <= SHORT_TEXT ? asciiBytes(input) : undefined;
    if (ascii !== undefined) return ascii;
    if (!input.isWellFormed())
      throw invalidArgument(`${name} must have no lone surrogates if it is a string; pass bytes instead`);
    return encoder.encode(input);
  }
  if (!(input instanceof Uint8Array))
    throw invalidArgument(`expected ${name} to be a string or a Uint8Array`);
  return input;
}

/** Undefined if `text` is not all ASCII. */
function asciiBytes(text: string): Uint8Array | undefined {
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code > 0x7f) return undefined;
    bytes[at] = code;
  }
  return bytes;
}
