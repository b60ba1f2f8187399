import type { ByteReader } from '../wire/index.ts';
import { ItemInPlace } from '../wire/outcome.ts';
import { parseJson, type ReadValue, type Schema } from './single-results.ts';

const decoder = new TextDecoder();
const INSPECT: unique symbol = Symbol.for('nodejs.util.inspect.custom');

/** A key with its value, revisions and lease. */
export interface KeyValue extends ReadValue {
  /** The key decoded as UTF-8, without the prefix of its scope. */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  /** The lease that the key is attached to; 0 for none. */
  readonly lease: number;
}

/**
 * A key whose bytes are views of its page: copying each of a thousand keys would dominate the cost
 * of a read.
 */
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

  /** For `JSON.stringify` and `console.log`, which skip accessors. */
  toJSON(): object {
    return Object.assign({ key: this.key, text: this.text }, Object.fromEntries(Object.entries(this)));
  }

  [INSPECT](): object {
    return this.toJSON();
  }
}
