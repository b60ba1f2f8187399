import { SeaworthyError } from '../errors.ts';
import { binaryString } from '../util/byte-strings.ts';
import { findRoundedNumber } from '../util/json-numbers.ts';
import type { KeyState } from '../wire/index.ts';
import type { KeyValue } from './key-value.ts';
import type { ReadValue, Schema } from './single-results.ts';

/** Keeps a byte order mark, so that text that is written back gives the same bytes. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const encoder = new TextEncoder();
export const INSPECT: unique symbol = Symbol.for('nodejs.util.inspect.custom');

type Content = Pick<KeyValue, 'key' | 'keyBytes' | 'text' | 'value'>;
/** The fields that are needed to display an item. In an item of a typed scope, `value` is not a byte array. */
type Shown = Omit<Content, 'value'> & { readonly value: unknown };
type WithJson = Pick<ReadValue, 'json'>;

/** A value that a transaction has written and that has no revisions yet. */
export type WrittenValue = Content & WithJson;

export function textOf(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** Throws `invalid_value` instead of rounding a number, which the caller might then use or write back. */
export function parseJson<Value>(text: string, schema: Schema<Value> | undefined): Value {
  const parsed = parseRounding(text);
  const rounded = findRoundedNumber(text);
  if (rounded !== undefined)
    throw new SeaworthyError(
      'invalid_value',
      `JavaScript would round the number ${rounded.slice(0, 40)}; store it as a string, or read the item's text without a schema`,
    );
  return schema === undefined ? (parsed as Value) : schema.parse(parsed);
}

/** Like {@link parseJson}, but lets JavaScript round numbers. */
export function parseRounding(text: string): unknown {
  return JSON.parse(text.startsWith('\uFEFF') ? text.slice(1) : text);
}

/** Whether `bytes` were decoded to `text` without loss. */
export function isExact(text: string, bytes: Uint8Array): boolean {
  if (!text.includes('\uFFFD')) return true;
  const encoded = encoder.encode(text);
  return encoded.length === bytes.length && encoded.every((byte, at) => byte === bytes[at]);
}

function toBase64(bytes: Uint8Array): string {
  return btoa(binaryString(bytes));
}

/**
 * The form of an item for `JSON.stringify`. Bytes are left out if the text represents them exactly, and are otherwise
 * included as base64.
 */
export function jsonFormOf({ key, keyBytes, text, value, ...rest }: Shown): object {
  const name = isExact(key, keyBytes) ? { key } : { key, keyBase64: toBase64(keyBytes) };
  if (!(value instanceof Uint8Array)) return { ...name, value, ...rest };
  return { ...name, text, ...(isExact(text, value) ? {} : { valueBase64: toBase64(value) }), ...rest };
}

/**
 * The form of an item for `console.log`. It shows text if that represents the bytes exactly, and otherwise the bytes.
 */
export function consoleFormOf({ key, keyBytes, text, value, ...rest }: Shown): object {
  const isText = value instanceof Uint8Array && isExact(text, value);
  return {
    ...(isExact(key, keyBytes) ? { key } : { keyBytes }),
    ...(isText ? { text } : { value }),
    ...rest,
  };
}

function hidden(value: unknown): PropertyDescriptor {
  return { value, writable: true, configurable: true };
}

const JSON_METHOD = hidden(function json(this: Shown, schema?: Schema<unknown>): unknown {
  return parseJson(this.text, schema);
});
const TO_JSON_METHOD = hidden(function toJSON(this: Shown): object {
  return jsonFormOf(this);
});
const INSPECT_METHOD = hidden(function inspect(this: Shown): object {
  return consoleFormOf(this);
});

/**
 * Adds an item's methods to `fields`. They are not enumerable, and there is no class, so that an
 * item is strictly equal to its spread and to its structured clone.
 */
export function asItem<Fields extends Shown>(fields: Fields): Fields & WithJson {
  Object.defineProperty(fields, 'json', JSON_METHOD);
  Object.defineProperty(fields, 'toJSON', TO_JSON_METHOD);
  Object.defineProperty(fields, INSPECT, INSPECT_METHOD);
  return fields as Fields & WithJson;
}

type State = KeyState & { readonly lease?: number };

/**
 * Creates an item as plain data. It uses `keyBytes` without copying, but copies the value, which may be a view of a
 * frame with thousands of other keys. `key` is the text of `keyBytes`, if the caller already has it.
 */
export function plainItem(
  keyBytes: Uint8Array,
  state: Required<State>,
  revision: number,
  key?: string,
): KeyValue;
export function plainItem(keyBytes: Uint8Array, state: State, revision: number, key?: string): ReadValue;
export function plainItem(
  keyBytes: Uint8Array,
  state: State,
  revision: number,
  key = textOf(keyBytes),
): ReadValue {
  const { createRevision, modRevision, version, lease } = state;
  const value = new Uint8Array(state.value);
  // Decodes the original rather than the copy. Decoding would access the copy's `buffer`, which makes V8 move a small
  // array off its heap.
  const text = textOf(state.value);
  return asItem(
    lease === undefined
      ? { key, text, revision, createRevision, modRevision, version, keyBytes, value }
      : { key, text, revision, createRevision, modRevision, version, lease, keyBytes, value },
  );
}

/** A transaction's own write, as its reads return it. */
export function writtenItem(keyBytes: Uint8Array, value: Uint8Array): WrittenValue {
  const [key, text] = [textOf(keyBytes), textOf(value)];
  return asItem({ key, text, keyBytes: new Uint8Array(keyBytes), value: new Uint8Array(value) });
}

/** The item as a scope sees it: without the first `prefixBytes` bytes of its key. */
export function withoutPrefix<Item extends ReadValue>(item: Item, prefixBytes: number): Item {
  const keyBytes = item.keyBytes.slice(prefixBytes);
  return asItem({ ...item, key: textOf(keyBytes), keyBytes });
}

/**
 * Copies the keys in the result of a lease action. The result displays each key as text, or as base64 if the key is not
 * valid UTF-8.
 */
export function withPlainKeys<Part extends { readonly keys: readonly Uint8Array[] }>(part: Part): Part {
  const show = hidden(function (this: Part): object {
    const keys = this.keys.map((bytes) => {
      const key = textOf(bytes);
      return isExact(key, bytes) ? key : { keyBase64: toBase64(bytes) };
    });
    return { ...this, keys };
  });
  const copy = { ...part, keys: part.keys.map((key) => new Uint8Array(key)) };
  return Object.defineProperties(copy, { toJSON: show, [INSPECT]: show });
}
