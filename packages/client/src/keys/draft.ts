import type { CallOptions } from '../options.ts';
import type { Encoding } from '../wire/index.ts';
import { bodyOf, type Backend, type TransactionPlan } from './backend.ts';
import { valueBytes, type Bytes } from './bytes.ts';
import type { KeyValue } from './key-value.ts';
import { parseJson } from './single-results.ts';
import { toTransactionResult, type TransactionPart } from './transaction-results.ts';

type Condition = NonNullable<TransactionPlan['if']>[number];
type Action = NonNullable<TransactionPlan['then']>[number];

/**
 * A transaction in the making: reads see the store at one revision, and what the transaction itself has written. Nothing is
 * changed before its function has returned.
 */
export class Draft {
  readonly #backend: Backend;
  readonly #encoding: Encoding<Bytes>;
  readonly #options: CallOptions;
  /** By keys as bytes of one character each. */
  readonly #read = new Map<string, { readonly key: Bytes; readonly found: KeyValue | null }>();
  readonly #written = new Map<
    string,
    { readonly key: Bytes; readonly value: Bytes | null; readonly lease: number }
  >();
  /** Of the first read; null before it. */
  #revision: number | null = null;
  /** Settles with the read that is to choose the revision, while there is one. */
  #choosing: Promise<unknown> | null = null;

  /** @internal */
  constructor(backend: Backend, encoding: Encoding<Bytes>, options: CallOptions) {
    this.#backend = backend;
    this.#encoding = encoding;
    this.#options = options;
  }

  /** The value of a key, as text and as bytes; null where it does not exist. */
  async get(key: Bytes): Promise<Pick<KeyValue, 'text' | 'value' | 'json'> | null> {
    const written = this.#written.get(this.#nameOf(key));
    if (written !== undefined) return written.value === null ? null : asWritten(valueBytes(written.value));
    const name = this.#nameOf(key);
    const known = this.#read.get(name);
    if (known !== undefined) return known.found;
    const found = await this.#find(key);
    this.#read.set(name, { key: copyOf(key), found });
    return found;
  }

  /** Reads that begin together wait for the first of them, or each would see a revision of its own. */
  async #find(key: Bytes): Promise<KeyValue | null> {
    while (this.#choosing !== null) await this.#choosing;
    const found = this.#query(key);
    const chosen = (): null => (this.#choosing = null);
    if (this.#revision === null) this.#choosing = found.then(chosen, chosen);
    return await found;
  }

  async #query(key: Bytes): Promise<KeyValue | null> {
    // The store was empty, and 0 would ask for how it is now.
    if (this.#revision === 0) return null;
    const plan = { then: [{ get: key, revision: this.#revision ?? 0 }] };
    const answer = await this.#backend.query(bodyOf(plan, this.#encoding), this.#options);
    const { revision, results } = toTransactionResult(answer, this.#encoding.scope.length);
    this.#revision ??= revision;
    const [result] = results as readonly [Extract<TransactionPart, { did: 'get' }>];
    return result.items[0] ?? null;
  }

  put(key: Bytes, value: Bytes, { lease = 0 }: { readonly lease?: number } = {}): void {
    this.#written.set(this.#nameOf(key), { key: copyOf(key), value: copyOf(valueBytes(value)), lease });
  }

  delete(key: Bytes): void {
    this.#written.set(this.#nameOf(key), { key: copyOf(key), value: null, lease: 0 });
  }

  /** @internal What makes it so, if nothing that was read has changed since. */
  get plan(): TransactionPlan {
    const conditions = [...this.#read.values()].map(({ key, found }): Condition => ({
      of: key,
      modRevision: found?.modRevision ?? 0,
    }));
    const actions = [...this.#written.values()].map(({ key, value, lease }): Action =>
      value === null ? { delete: key } : { put: key, value, lease },
    );
    return { if: conditions, then: actions };
  }

  /** @internal All that was read was so at this revision; 0 if nothing was. */
  get revision(): number {
    return this.#revision ?? 0;
  }

  #nameOf(key: Bytes): string {
    return Buffer.from(this.#encoding.key(key)).toString('latin1');
  }
}

/** The caller may use its memory again before the transaction is sent. */
function copyOf(bytes: Bytes): Bytes {
  return typeof bytes === 'string' ? bytes : new Uint8Array(bytes);
}

function asWritten(value: Uint8Array): Pick<KeyValue, 'text' | 'value' | 'json'> {
  const text = new TextDecoder().decode(value);
  return { value, text, json: (schema) => parseJson(text, schema) };
}
