import type { ByteReader } from '../wire/index.ts';
import { ItemInPlace } from '../wire/outcome.ts';
import { parseJson, type ReadValue, type Schema } from './single-results.ts';

const decoder = new TextDecoder();
const INSPECT: unique symbol = Symbol.for('nodejs.util.inspect.custom');

/** A key with its value and its place in the history of the store. */
export interface KeyValue extends ReadValue {
  /** The key read as UTF-8, without the scope that it was asked for in. */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  /** The lease that the key ends with; 0: none. */
  readonly lease: number;
}

/** Its bytes are views of the page that it came in: to copy each of a thousand keys would take longer than all the rest. */
export class ReadKey extends ItemInPlace implements KeyValue {
  revision: number;

  /** `scopeBytes` of the key are left out. */
  constructor(reader: ByteReader, scopeBytes: number, revision: number) {
    super(reader, scopeBytes);
    this.revision = revision;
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

  /** What `JSON.stringify` and `console.log` show; they would pass over accessors. */
  toJSON(): object {
    return Object.assign({ key: this.key, text: this.text }, Object.fromEntries(Object.entries(this)));
  }

  [INSPECT](): object {
    return this.toJSON();
  }
}
