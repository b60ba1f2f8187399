import { isUtf8 } from 'node:buffer';

import { fromBytes, type Encoding } from './values.ts';
import type { Throttle } from './work.ts';

/** JSON that is generated incrementally, so that a large response does not block the event loop. */
export type JsonText = Generator<string, void, undefined>;

/** Characters generated before yielding to the event loop. */
export const CHUNK_CHARACTERS = 65_536;
/**
 * The first few chunks bypass the throttle. It has a single queue, in which a short answer would wait for a chunk of
 * every long answer.
 */
const UNTHROTTLED_CHUNKS = 4;
/**
 * Longer values are encoded in chunks of this size. It is a multiple of 3, so that the chunks need no base64 padding.
 */
const PIECE_BYTES = 49_152;

/** Short items are joined up to this length, because yielding an item costs more than serializing it. */
const JOINED_CHARACTERS = 4_096;

/** Serializes a value in which any field of an object may be {@link JsonText}. */
export function* textOf(value: unknown): JsonText {
  if (isText(value)) return yield* value;
  if (!holdsText(value)) return yield JSON.stringify(value);
  let separator = '{';
  for (const [name, member] of Object.entries(value)) {
    if (member === undefined) continue;
    yield `${separator}"${name}":`;
    yield* textOf(member);
    separator = ',';
  }
  yield '}';
}

/** A JSON array of `show(item)` for each item, evaluated lazily. */
export function* listText<Item>(items: Iterable<Item>, show: (item: Item) => unknown): JsonText {
  let json = '[';
  let separator = '';
  for (const item of items) {
    const value = show(item);
    json += separator;
    separator = ',';
    const isLong = holdsText(value);
    if (!isLong) json += JSON.stringify(value);
    if (!isLong && json.length < JOINED_CHARACTERS) continue;
    yield json;
    json = '';
    if (isLong) yield* textOf(value);
  }
  yield `${json}]`;
}

/** The `value` and `encoding` fields for bytes: UTF-8 if that is wanted and valid, otherwise base64. */
export function valueMembers(
  value: Uint8Array,
  wanted: Encoding,
): { readonly value: string | JsonText; readonly encoding: Encoding } {
  if (value.length <= PIECE_BYTES) return fromBytes(value, wanted);
  const encoding = wanted === 'utf8' && isUtf8(value) ? 'utf8' : 'base64';
  return { value: longText(value, encoding), encoding };
}

function* longText(bytes: Uint8Array, encoding: Encoding): JsonText {
  yield '"';
  for (let start = 0; start < bytes.length;) {
    let end = Math.min(bytes.length, start + PIECE_BYTES);
    // Do not split a UTF-8 sequence.
    if (encoding === 'utf8') while (end < bytes.length && ((bytes[end] as number) & 0xc0) === 0x80) end--;
    const { value } = fromBytes(bytes.subarray(start, end), encoding);
    yield encoding === 'utf8' ? JSON.stringify(value).slice(1, -1) : value;
    start = end;
  }
  yield '"';
}

function isText(value: unknown): value is JsonText {
  return typeof value === 'object' && value !== null && Symbol.iterator in value && 'next' in value;
}

/**
 * Whether an object contains {@link JsonText} at any depth. Arrays are not searched, so use {@link listText} for
 * arrays.
 */
function holdsText(value: unknown): value is object {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  return Object.values(value).some((member) => isText(member) || holdsText(member));
}

/** Joins text into chunks large enough to send, and waits for the throttle between the chunks of a long text. */
export async function* chunksOf(text: Iterable<string>, throttle: Throttle): AsyncGenerator<string, void> {
  let [chunk, count] = ['', 0];
  for (const piece of text) {
    chunk += piece;
    if (chunk.length < CHUNK_CHARACTERS) continue;
    yield chunk;
    chunk = '';
    // Charge a multiple of the chunk size, because generating JSON costs more per byte than reading it.
    if (++count >= UNTHROTTLED_CHUNKS) await throttle(4 * CHUNK_CHARACTERS);
  }
  if (chunk !== '') yield chunk;
}
