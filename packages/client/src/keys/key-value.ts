import type { ByteReader, KeyChange } from '../wire/index.ts';
import { ItemInPlace } from '../wire/outcome.ts';
import { asItem, consoleFormOf, INSPECT, jsonFormOf, parseJson, plainItem, textOf } from './plain-item.ts';
import type { ReadValue, Schema } from './single-results.ts';

/** A key with its value, revisions and lease. */
export interface KeyValue extends ReadValue {
  /** The lease that the key is attached to; 0 for none. */
  readonly lease: number;
}

/** Decodes the next item, which was read at `revision`. The first `scopeBytes` bytes of its key are left out. */
export type ReadKeyValue = (reader: ByteReader, scopeBytes: number, revision: number) => KeyValue;

export const readPlain: ReadKeyValue = (reader, scopeBytes, revision) =>
  toPlain(new ItemInPlace(reader, scopeBytes), revision);

export const readRaw: ReadKeyValue = (reader, scopeBytes, revision) =>
  new RawKeyValue(reader, scopeBytes, revision);

function toPlain(item: ItemInPlace, revision: number): KeyValue {
  const { keyBytes } = item;
  // Decodes the original rather than the copy. Decoding would access the copy's `buffer`, which makes V8 move a small
  // array off its heap.
  return plainItem(new Uint8Array(keyBytes), item, revision, textOf(keyBytes));
}

/** A change as plain data; its revision is that of the change. */
export function toKeyEvent({ item, previous }: KeyChange<ItemInPlace>): KeyValue & {
  readonly type: 'put' | 'delete';
  readonly previous: KeyValue | null;
} {
  const { keyBytes, value, createRevision, modRevision, version, lease } = item;
  return asItem({
    type: version === 0 ? 'delete' : 'put',
    key: textOf(keyBytes),
    text: textOf(value),
    revision: modRevision,
    createRevision,
    modRevision,
    version,
    lease,
    previous: previous === null ? null : toPlain(previous, modRevision),
    keyBytes: new Uint8Array(keyBytes),
    value: new Uint8Array(value),
  } as const);
}

/** The raw form of a key, for large scans: its bytes are views of its page, decoded on demand. */
class RawKeyValue extends ItemInPlace implements KeyValue {
  readonly revision: number;

  constructor(reader: ByteReader, scopeBytes: number, revision: number) {
    super(reader, scopeBytes);
    this.revision = revision;
  }

  get key(): string {
    return textOf(this.keyBytes);
  }

  get text(): string {
    return textOf(this.value);
  }

  json<Value = unknown>(schema?: Schema<Value>): Value {
    return parseJson(this.text, schema);
  }

  /** For `JSON.stringify` and `console.log`, which skip accessors. */
  toJSON(): object {
    return jsonFormOf(toPlain(this, this.revision));
  }

  [INSPECT](): object {
    return consoleFormOf(toPlain(this, this.revision));
  }
}
