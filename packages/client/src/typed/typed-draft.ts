import { invalidArgument } from '../errors.ts';
import { keyBytes, type Bytes } from '../keys/bytes.ts';
import { checkNoOptions, type Draft, type DraftItem, type DraftListOptions } from '../keys/draft.ts';
import { binaryString } from '../util/byte-strings.ts';
import type { Condition } from '../wire/index.ts';
import type { JsonCodec, TypedItem } from './json-codec.ts';
import { andThen, type MaybePromise } from './maybe-promise.ts';
import { checkHasValues, snapshotOf } from './typed-arguments.ts';

/** A {@link Draft} whose values are validated and typed. */
export class TypedDraft<Input, Output = Input> {
  readonly #draft: Draft;
  readonly #codec: JsonCodec<Input, Output>;
  /** The writes that wait for an asynchronous schema. Later calls wait for them, which keeps the order. */
  #writing: MaybePromise<void> = undefined;
  #hasEnded = false;
  /** The JSON that was last read from each key, which a later `put` of that key replaces. */
  readonly #read = new Map<string, string>();

  /** @internal Runs a transaction's function, and waits until its writes are validated. */
  static async run<Input, Output, Result>(
    draft: Draft,
    codec: JsonCodec<Input, Output>,
    run: (transaction: TypedDraft<Input, Output>) => Promise<Result> | Result,
  ): Promise<Result> {
    const typed = new TypedDraft(draft, codec);
    let result: Result;
    try {
      result = await run(typed);
    } finally {
      typed.#hasEnded = true;
    }
    await typed.#writing;
    return result;
  }

  private constructor(draft: Draft, codec: JsonCodec<Input, Output>) {
    this.#draft = draft;
    this.#codec = codec;
  }

  /** Returns null if the key does not exist. Rejects with `invalid_value` if its value does not fit the schema. */
  async get(key: Bytes, options?: never): Promise<TypedItem<Output, DraftItem> | null> {
    checkNoOptions('tx.get', options);
    const own = snapshotOf(key);
    const item = await andThen(this.#writing, () => this.#draft.get(own));
    return item === null ? null : await this.#decode(item);
  }

  /** See {@link Draft.list}. It never skips an invalid value, because the writes may depend on every key. */
  async *list(
    options: Omit<DraftListOptions, 'keysOnly'> = {},
  ): AsyncGenerator<TypedItem<Output, DraftItem>, void, undefined> {
    checkHasValues(options);
    for await (const item of await andThen(this.#writing, () => this.#draft.list(options)))
      yield await this.#decode(item);
  }

  /**
   * Throws `invalid_argument` if the value does not fit the schema, and `invalid_value` if the value that was read from
   * this key has a field that the schema strips. With an asynchronous schema, the transaction fails with that error
   * instead.
   */
  put(key: Bytes, value: Input, options?: Parameters<Draft['put']>[2]): void {
    this.#checkIsOpen('put');
    const own = snapshotOf(key);
    const stored = this.#read.get(binaryString(keyBytes(own)));
    const text = andThen(this.#codec.encode(own, value), (json) =>
      stored === undefined ? json : andThen(this.#codec.checkKeepsFields(own, stored, json), () => json),
    );
    if (text instanceof Promise) text.catch(() => undefined);
    this.#write(() => andThen(text, (json) => this.#draft.put(own, json, options)));
  }

  delete(key: Bytes, options?: never): void {
    this.#checkIsOpen('delete');
    checkNoOptions('tx.delete', options);
    const own = snapshotOf(key);
    this.#read.delete(binaryString(keyBytes(own)));
    this.#write(() => this.#draft.delete(own));
  }

  /** See {@link Draft.check}. */
  check(condition: Condition<Bytes>): void {
    this.#checkIsOpen('check');
    this.#draft.check(condition);
  }

  async #decode(item: DraftItem): Promise<TypedItem<Output, DraftItem>> {
    const typed = await this.#codec.decode(item);
    this.#read.set(binaryString(item.keyBytes), item.text);
    return typed;
  }

  #write(write: () => MaybePromise<void>): void {
    this.#writing = andThen(this.#writing, write);
    // The next read or the commit reports the error; it must not count as unhandled before then.
    if (this.#writing instanceof Promise) this.#writing.catch(() => undefined);
  }

  #checkIsOpen(method: string): void {
    if (this.#hasEnded)
      throw invalidArgument(
        `tx.${method} was called after the transaction had ended; await everything inside its function`,
      );
  }
}
