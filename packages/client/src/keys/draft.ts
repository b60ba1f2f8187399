import type { CallOptions } from '../options.ts';
import type { Encoding } from '../wire/index.ts';
import { bodyOf, type Backend, type TransactionPlan } from './backend.ts';
import { valueBytes, type Bytes } from './bytes.ts';
import type { KeyValue } from './key-value.ts';
import { writtenItem, type WrittenValue } from './plain-item.ts';
import { toTransactionResult, type TransactionPart } from './transaction-results.ts';

type Condition = NonNullable<TransactionPlan['if']>[number];
type Action = NonNullable<TransactionPlan['then']>[number];

/**
 * An optimistic transaction in progress: reads see the store at one revision, plus the
 * transaction's own writes. Writes are buffered until the transaction's function has returned.
 */
export class Draft {
  readonly #backend: Backend;
  readonly #encoding: Encoding<Bytes>;
  readonly #options: CallOptions;
  /** Keyed by the key's bytes as a Latin-1 string. */
  readonly #read = new Map<string, { readonly key: Bytes; readonly found: KeyValue | null }>();
  readonly #written = new Map<
    string,
    { readonly key: Bytes; readonly value: Bytes | null; readonly lease: number }
  >();
  /** The revision of the first read; null before it. */
  #revision: number | null = null;
  /** The first read, which fixes the revision, while it is in flight. */
  #choosing: Promise<unknown> | null = null;

  /** @internal */
  constructor(backend: Backend, encoding: Encoding<Bytes>, options: CallOptions) {
    this.#backend = backend;
    this.#encoding = encoding;
    this.#options = options;
  }

  /** The value of a key, as text and as bytes; null where it does not exist. */
  async get(key: Bytes): Promise<(WrittenValue & Partial<KeyValue>) | null> {
    const written = this.#written.get(this.#nameOf(key));
    if (written !== undefined)
      return written.value === null ? null : writtenItem(valueBytes(key), valueBytes(written.value));
    const name = this.#nameOf(key);
    const known = this.#read.get(name);
    if (known !== undefined) return known.found;
    const found = await this.#find(key);
    this.#read.set(name, { key: copyOf(key), found });
    return found;
  }

  /** Concurrent reads wait for the first one; otherwise each would see a different revision. */
  async #find(key: Bytes): Promise<KeyValue | null> {
    while (this.#choosing !== null) await this.#choosing;
    const found = this.#query(key);
    const chosen = (): null => (this.#choosing = null);
    if (this.#revision === null) this.#choosing = found.then(chosen, chosen);
    return await found;
  }

  async #query(key: Bytes): Promise<KeyValue | null> {
    // The store was empty, and revision 0 in a request would mean the current state.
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

  /**
   * @internal The commit: the buffered writes, on the condition that no key that was read has
   *   changed.
   */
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

  /** @internal The revision of all reads; 0 if there were none. */
  get revision(): number {
    return this.#revision ?? 0;
  }

  #nameOf(key: Bytes): string {
    return Buffer.from(this.#encoding.key(key)).toString('latin1');
  }
}

/** The caller may reuse its buffer before the transaction is sent. */
function copyOf(bytes: Bytes): Bytes {
  return typeof bytes === 'string' ? bytes : new Uint8Array(bytes);
}
