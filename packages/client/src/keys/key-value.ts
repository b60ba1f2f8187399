import { parseJson, type ReadValue, type Schema } from '../results.ts';
import type { KeyItem } from '../wire/index.ts';

const decoder = new TextDecoder();

/** A key with its value and its place in the history of the store. */
export interface KeyValue extends ReadValue {
  /** The key read as UTF-8, without the scope that it was asked for in. */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  /** The lease that the key ends with; 0: none. */
  readonly lease: number;
}

class Item implements KeyValue {
  readonly keyBytes: Uint8Array;
  readonly value: Uint8Array;
  readonly revision: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: number;

  constructor(item: KeyItem, revision: number, scopeBytes: number) {
    // Views of the page that they came in: to copy each of a thousand keys would take longer than all the rest.
    this.keyBytes = scopeBytes === 0 ? item.key : item.key.subarray(scopeBytes);
    this.value = item.value;
    this.revision = revision;
    this.createRevision = item.createRevision;
    this.modRevision = item.modRevision;
    this.version = item.version;
    this.lease = item.lease;
  }

  get key(): string {
    return decoder.decode(this.keyBytes);
  }

  get text(): string {
    return decoder.decode(this.value);
  }

  json<Value = unknown>(schema?: Schema<Value>): Value {
    return parseJson(this.text, schema);
  }
}

/** `scopeBytes` of the key are left out. */
export function toKeyValue(item: KeyItem, revision: number, scopeBytes: number): KeyValue {
  return new Item(item, revision, scopeBytes);
}
