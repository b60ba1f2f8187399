import { isUtf8 } from 'node:buffer';

import { fromBytes, type Encoding } from './values.ts';
import type { Throttle } from './work.ts';

/** JSON that is written piece by piece, so that others have their turn in between. */
export type JsonText = Generator<string, void, undefined>;

/** So much is written before others have their turn. */
export const CHUNK_CHARACTERS = 65_536;
/** Longer values are written in pieces of so many bytes: a multiple of 3, for base64. */
const PIECE_BYTES = 49_152;

/** Short texts are put together before they are handed on: to hand on each of thousands would take longer than to write it. */
const JOINED_CHARACTERS = 4_096;

/** The JSON of a value, which may have {@link JsonText} in the place of any member of an object. */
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

/** A list of what `show` makes of each item, when its turn comes. */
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

/** The members that stand for bytes in an object: text if they are text and nothing else was wanted. */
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
    // No character is torn apart.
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

/** Whether text stands somewhere in an object. Of lists, only {@link listText} can hold any. */
function holdsText(value: unknown): value is object {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  return Object.values(value).some((member) => isText(member) || holdsText(member));
}

/** The same text in chunks that are worth sending, each made in a turn of its own if there are many. */
export async function* chunksOf(text: Iterable<string>, throttle: Throttle): AsyncGenerator<string, void> {
  let chunk = '';
  for (const piece of text) {
    chunk += piece;
    if (chunk.length < CHUNK_CHARACTERS) continue;
    yield chunk;
    chunk = '';
    // To write text takes longer than to read it.
    await throttle(4 * CHUNK_CHARACTERS);
  }
  if (chunk !== '') yield chunk;
}
