import { invalidArgument, isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { Bytes } from '../keys/bytes.ts';
import type { DeleteRangeResult } from '../keys/delete-range.ts';
import type { Draft } from '../keys/draft.ts';
import type { KeyValue } from '../keys/key-value.ts';
import type { ListOptions, RangeOptions } from '../keys/list.ts';
import { pairsOf, type Entries, type PutManyOptions, type PutManyResult } from '../keys/many.ts';
import type { ExpiryOptions } from '../keys/put-keys.ts';
import type { CasResult, DeleteResult, ReadValue } from '../keys/single-results.ts';
import type { Expected, PutOptions, PutResult } from '../keys/single.ts';
import type { Watch, WatchOptions } from '../keys/watch.ts';
import type { CallOptions, GetOptions } from '../options.ts';
import type { Mirror, MirrorOptions, Prepare } from '../recipes/mirror.ts';
import type { JsonCodec, TypedItem } from './json-codec.ts';
import { checkHasValues, snapshotOf } from './typed-arguments.ts';
import { TypedDraft } from './typed-draft.ts';
import { TypedMirror } from './typed-mirror.ts';
import { TypedWatch } from './typed-watch.ts';

/** @internal The methods of the underlying scope, which stores the JSON. */
export interface UntypedScope {
  get(key: Bytes, options?: GetOptions): Promise<ReadValue | null>;
  getMany(keys: Iterable<Bytes>, options?: GetOptions): Promise<(KeyValue | null)[]>;
  put(key: Bytes, value: Bytes, options?: PutOptions): Promise<PutResult>;
  putMany(entries: Entries, options?: PutManyOptions): Promise<PutManyResult>;
  cas(key: Bytes, expected: Expected, value: Bytes, options?: ExpiryOptions): Promise<CasResult>;
  delete(key: Bytes, options?: CallOptions): Promise<DeleteResult>;
  deleteMany(keys: Iterable<Bytes>, options?: CallOptions): Promise<DeleteRangeResult>;
  deleteRange(range: RangeOptions, options?: CallOptions): Promise<DeleteRangeResult>;
  list(options?: ListOptions): AsyncIterable<KeyValue>;
  count(options?: RangeOptions & GetOptions): Promise<number>;
  watch(options?: WatchOptions): Watch;
  transaction<Result>(run: (draft: Draft) => Promise<Result>, options?: CallOptions): Promise<Result>;
}

/** @internal Creates the objects that need private members of the underlying scope. */
export interface ScopeFactories<Input, Output> {
  mirror(options: MirrorOptions, prepare: Prepare): Promise<Mirror>;
  scope(prefix: Bytes): TypedScope<Input, Output>;
}

/** A {@link PutResult} with typed items. */
export interface TypedPutResult<Value> extends Omit<PutResult, 'previous' | 'current'> {
  readonly previous?: TypedItem<Value, KeyValue> | null;
  readonly current?: TypedItem<Value, KeyValue> | null;
}

/** A {@link CasResult} with a typed item. */
export interface TypedCasResult<Value> extends Omit<CasResult, 'current'> {
  readonly current: TypedItem<Value> | null;
}

/**
 * A scope whose values are stored as JSON and fit a schema. Writing a value that does not fit fails with
 * `invalid_argument` before anything is sent. Reading a stored value that does not fit fails with `invalid_value`. Each
 * method corresponds to the method of the same name in `Keyspace`.
 */
export class TypedScope<Input, Output = Input> {
  readonly #keys: UntypedScope;
  readonly #codec: JsonCodec<Input, Output>;
  readonly #make: ScopeFactories<Input, Output>;

  /** @internal */
  constructor(keys: UntypedScope, codec: JsonCodec<Input, Output>, make: ScopeFactories<Input, Output>) {
    this.#make = make;
    this.#keys = keys;
    this.#codec = codec;
  }

  async get(key: Bytes, options?: GetOptions): Promise<TypedItem<Output> | null> {
    return await this.#codec.decodeOrNull(await this.#keys.get(key, options));
  }

  async getMany(
    keys: Iterable<Bytes>,
    options?: GetOptions,
  ): Promise<(TypedItem<Output, KeyValue> | null)[]> {
    const items = await this.#keys.getMany(keys, options);
    return await Promise.all(items.map((item) => this.#codec.decodeOrNull(item)));
  }

  async put(key: Bytes, value: Input, options?: PutOptions): Promise<TypedPutResult<Output>> {
    const { previous, current, ...result } = await this.#keys.put(
      ...(await this.#entry(key, value)),
      options,
    );
    try {
      return {
        ...result,
        ...(current !== undefined && { current: await this.#codec.decodeOrNull(current) }),
        ...(previous !== undefined && { previous: await this.#codec.decodeOrNull(previous) }),
      };
    } catch (error) {
      if (result.succeeded === false || !isSeaworthyError(error)) throw error;
      // The outcome `none` would promise that nothing was written.
      const message = `the new value was written, but before that, ${error.message}`;
      throw new SeaworthyError(error.code, message, {
        key: error.key,
        issues: error.issues,
        outcome: 'unknown',
      });
    }
  }

  async putMany(entries: Entries<Input>, options?: PutManyOptions): Promise<PutManyResult> {
    const pairs = await Promise.all(pairsOf(entries).map(([key, value]) => this.#entry(key, value)));
    return await this.#keys.putMany(pairs, options);
  }

  /**
   * Compare and set: writes if the key has not changed since the item `expected` was read. If `expected` is null, the
   * key must not exist. `expected` may also be conditions, such as `{ version: 1 }`.
   */
  async cas(
    key: Bytes,
    expected: TypedItem<unknown> | Omit<Expected, 'value'> | null,
    value: Input,
    options?: ExpiryOptions,
  ): Promise<TypedCasResult<Output>> {
    const conditions = conditionsOf(expected);
    const [own, text] = await this.#entry(key, value);
    if (expected !== null && 'text' in expected) await this.#codec.checkKeepsFields(own, expected.text, text);
    const result = await this.#keys.cas(own, conditions, text, options);
    return { ...result, current: await this.#codec.decodeOrNull(result.current) };
  }

  async delete(key: Bytes, options?: CallOptions): Promise<DeleteResult> {
    return await this.#keys.delete(key, options);
  }

  async deleteMany(keys: Iterable<Bytes>, options?: CallOptions): Promise<DeleteRangeResult> {
    return await this.#keys.deleteMany(keys, options);
  }

  async deleteRange(range: RangeOptions, options?: CallOptions): Promise<DeleteRangeResult> {
    return await this.#keys.deleteRange(range, options);
  }

  /** Keys that are skipped as invalid count towards `limit`. */
  async *list(
    options: Omit<ListOptions, 'keysOnly' | 'raw'> = {},
  ): AsyncGenerator<TypedItem<Output, KeyValue>, void, undefined> {
    checkHasValues(options);
    for await (const item of this.#keys.list(options)) {
      const typed = await this.#codec.decodeOrSkip(item);
      if (typed !== null) yield typed;
    }
  }

  /** Counts the keys without reading their values. */
  async count(options?: RangeOptions & GetOptions): Promise<number> {
    return await this.#keys.count(options);
  }

  watch(options?: WatchOptions): TypedWatch<Output> {
    return new TypedWatch(this.#keys.watch(options), this.#codec);
  }

  async mirror(options: MirrorOptions = {}): Promise<TypedMirror<Output>> {
    return await TypedMirror.open((prepare) => this.#make.mirror(options, prepare), this.#codec);
  }

  async transaction<Result>(
    run: (transaction: TypedDraft<Input, Output>) => Promise<Result> | Result,
    options?: CallOptions,
  ): Promise<Result> {
    if (typeof run !== 'function')
      throw invalidArgument(
        'a transaction of a typed scope is a function; for a plan, use a scope without a schema',
      );
    return await this.#keys.transaction((draft) => TypedDraft.run(draft, this.#codec, run), options);
  }

  /** The keys under a further prefix, with the same schema. */
  scope(prefix: Bytes, ...others: readonly never[]): TypedScope<Input, Output> {
    if (others.length > 0)
      throw invalidArgument('a scope within a typed scope inherits its schema, and takes no options');
    return this.#make.scope(prefix);
  }

  async #entry(key: Bytes, value: Input): Promise<[Bytes, string]> {
    const own = snapshotOf(key);
    return [own, await this.#codec.encode(own, value)];
  }
}

/** Values are not compared, because equal values may have different JSON. */
function conditionsOf(expected: TypedItem<unknown> | Omit<Expected, 'value'> | null): Expected {
  if (expected === null) return { exists: false };
  if (typeof expected === 'object') {
    // The JSON form of an item has no `keyBytes`, so `key` is what marks an item.
    if ('key' in expected && typeof expected.modRevision === 'number')
      return { modRevision: expected.modRevision };
    if (!('value' in expected)) return expected;
  }
  throw invalidArgument('expected the item that was read, null, or conditions such as { modRevision }');
}
