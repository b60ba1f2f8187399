import { forCaller } from '../errors.ts';
import { keysOrNone, startOfRange } from '../intercept/call-keys.ts';
import { MethodInterceptor } from '../intercept/intercept-methods.ts';
import { checkCallOptions, checkReadOptions, type CallOptions, type GetOptions } from '../options.ts';
import { Election, type ElectionOptions } from '../recipes/election.ts';
import { Mirror, type MirrorOptions } from '../recipes/mirror.ts';
import { Registration } from '../recipes/registration.ts';
import { Semaphore, type SemaphoreOptions } from '../recipes/semaphore.ts';
import { withLock, type HeldLock } from '../recipes/with-lock.ts';
import { ANY, optionsCheck } from '../system/check-options.ts';
import { JsonCodec, type ScopeOptions } from '../typed/json-codec.ts';
import { TypedScope } from '../typed/typed-scope.ts';
import { encodeTransaction, isReadOnly, toRange, toTransaction, type Encoding } from '../wire/index.ts';
import { bodyOf, encodingOf, type Backend, type TransactionPlan } from './backend.ts';
import type { Bytes } from './bytes.ts';
import { deleteRange, type DeleteRangeResult } from './delete-range.ts';
import type { Draft } from './draft.ts';
import type { KeyValue } from './key-value.ts';
import { checkLease, Lease, type LeaseOptions } from './lease.ts';
import { count, keysIn, list, type ListOptions, type RangeOptions } from './list.ts';
import { holderOf } from './lock-holder.ts';
import type { LockQueue } from './lock-queue.ts';
import { checkLock, Lock, type LockOptions } from './lock.ts';
import {
  deleteMany,
  getMany,
  ownKey,
  putMany,
  type Entries,
  type PutManyOptions,
  type PutManyResult,
} from './many.ts';
import { incrementExpiring } from './modify.ts';
import { transactOptimistically } from './optimistic.ts';
import { withoutPrefix } from './plain-item.ts';
import { checkExpiryOptions, hasExpiry, type ExpiryOptions } from './put-keys.ts';
import { renew, sharedRenewalIn } from './renewals.ts';
import type { CasResult, DeleteResult, ReadValue, WriteResult } from './single-results.ts';
import { onKey, type Expected, type PutOptions, type PutResult } from './single.ts';
import { onlyOutcome, toTransactionResult, type TransactionResult } from './transaction-results.ts';
import { checkDeletion, checkPlan } from './validate.ts';
import { Watch, type WatchOptions } from './watch.ts';

/** The number after an increment. */
export interface IncrementResult extends WriteResult {
  readonly value: number;
}

const checkScopeOptions = optionsCheck<ScopeOptions>({ schema: ANY, onInvalid: ANY });

/** The operations on keys, for a whole cluster or for a prefix within it. */
export abstract class Keyspace {
  readonly #backend: () => Backend;
  readonly #encoding: Encoding<Bytes>;

  /** @internal */
  protected constructor(backend: () => Backend, scope: Uint8Array) {
    this.#backend = backend;
    this.#encoding = encodingOf(scope);
  }

  /** Reads a key, and returns null if it does not exist. Linearizable by default. */
  abstract get(key: Bytes, options?: GetOptions): Promise<ReadValue | null>;

  /** Sets a key. */
  abstract put(key: Bytes, value: Bytes, options?: PutOptions): Promise<PutResult>;

  /** Appends to a key's value; creates the key if it does not exist. */
  abstract append(key: Bytes, value: Bytes, options?: ExpiryOptions): Promise<WriteResult>;

  /** Deletes a key; it need not exist. */
  abstract delete(key: Bytes, options?: CallOptions): Promise<DeleteResult>;

  /**
   * Compare and set: sets a key if its value equals `expected`. If `expected` is null, the key must not exist.
   * `expected` may also be conditions that the key must meet; see {@link Expected}.
   */
  abstract cas(
    key: Bytes,
    expected: Bytes | Expected | null,
    value: Bytes,
    options?: ExpiryOptions,
  ): Promise<CasResult>;

  /**
   * Reads any number of keys at one revision. Returns an item for each key, in order, or null for a key that does not
   * exist.
   */
  async getMany(keys: Iterable<Bytes>, options: GetOptions = {}): Promise<(KeyValue | null)[]> {
    return await getMany(this.#backend(), this.#encoding, keys, options);
  }

  /** Sets up to 1,000 keys at one revision: all of them, or none. */
  async putMany(entries: Entries, options: PutManyOptions = {}): Promise<PutManyResult> {
    return await putMany(this.#backend(), this.#encoding, entries, options);
  }

  /** Deletes up to 1,000 keys at one revision; they need not exist. */
  async deleteMany(keys: Iterable<Bytes>, options: CallOptions = {}): Promise<DeleteRangeResult> {
    return await deleteMany(this.#backend(), this.#encoding, keys, options);
  }

  /**
   * Iterates over the keys of a range in order. The range may have any size: it is read page by page, and all pages are
   * read at the same revision.
   */
  list(options: ListOptions = {}): AsyncGenerator<KeyValue, void, undefined> {
    return list(this.#backend(), this.#encoding, options);
  }

  /** The number of keys in a range. */
  async count(options: RangeOptions & GetOptions = {}): Promise<number> {
    return await count(this.#backend(), this.#encoding, options);
  }

  /** Streams the changes of a key or a range as they happen. */
  watch(options: WatchOptions = {}): Watch {
    const backend = this.#backend();
    return new Watch(backend, this.#encoding, options, undefined, backend.interception);
  }

  /** Reads a range into memory and keeps it up to date, until the mirror or the client is closed. */
  async mirror(options: MirrorOptions = {}): Promise<Mirror> {
    return await Mirror.open(this.#backend(), this.#encoding, options);
  }

  /**
   * Adds to a whole number, which is stored as decimal text. A key that does not exist counts as 0. `ttlMs` and `lease`
   * apply only if the key has no expiry yet.
   */
  async increment(key: Bytes, by = 1, options: ExpiryOptions = {}): Promise<IncrementResult> {
    const backend = this.#backend();
    checkExpiryOptions('increment', options);
    return await onKey(key, async () => {
      const body = this.#body({ then: [{ increment: key, by }] });
      if (hasExpiry(options))
        return await incrementExpiring(backend, ownKey(key, this.#encoding), by, options);
      const answer = await backend.transact(body, options);
      return { value: onlyOutcome(answer, 'add').value, revision: answer.revision };
    });
  }

  /**
   * Deletes all keys of a range. They are deleted at one revision if their number is within the cluster's limit
   * (50,000), and otherwise in batches.
   */
  async deleteRange(range: RangeOptions, options: CallOptions = {}): Promise<DeleteRangeResult> {
    checkCallOptions('deleteRange', options);
    checkDeletion(range);
    return await deleteRange(this.#backend(), toRange(keysIn(range), this.#encoding), options);
  }

  /**
   * Runs an optimistic, serializable transaction. The function runs again whenever another client has changed a key
   * that it read. If given a plan instead of a function, it performs the actions in `then` if every condition holds,
   * and otherwise the actions in `else`.
   */
  transaction(plan: TransactionPlan, options?: CallOptions): Promise<TransactionResult>;
  transaction<Result>(
    run: (transaction: Draft) => Promise<Result> | Result,
    options?: CallOptions,
  ): Promise<Result>;
  async transaction(
    what: TransactionPlan | ((transaction: Draft) => unknown),
    options: CallOptions = {},
  ): Promise<unknown> {
    const backend = this.#backend();
    if (typeof what === 'function') {
      checkCallOptions('transaction', options);
      return await transactOptimistically(backend, this.#encoding, what, options);
    }
    checkPlan(what);
    const transaction = toTransaction(what, this.#encoding);
    (isReadOnly(transaction) ? checkReadOptions : checkCallOptions)('transaction', options);
    const lease = sharedRenewalIn(backend, transaction, options);
    try {
      if (lease !== null) return await renew(backend, 'call', lease, options);
    } catch (error) {
      throw forCaller(error);
    }
    const body = encodeTransaction(transaction);
    // A read-only transaction need not go through the log.
    const answer = await (isReadOnly(transaction)
      ? backend.query(body, options)
      : backend.transact(body, options));
    return toTransactionResult(answer, this.#encoding.scope.length);
  }

  /**
   * Creates a lease, which is renewed until it is released. Keys that are put with the lease's `id` are deleted when
   * the lease ends.
   */
  async lease(options: LeaseOptions = {}): Promise<Lease> {
    checkLease('lease', options);
    return await Lease.begin(this.#backend(), this.#encoding, options);
  }

  /** The ids of all leases, including those of other scopes. */
  async leases(options: CallOptions = {}): Promise<readonly number[]> {
    checkReadOptions('leases', options);
    const body = encodeTransaction({ if: [], then: [{ do: 'leases' }], else: [] });
    return onlyOutcome(await this.#backend().query(body, options), 'leases').leases;
  }

  /** Waits for a lock and holds it until it is released: `await using lock = await kv.lock('name')`. */
  async lock(name: string, options: LockOptions = {}): Promise<Lock> {
    checkLock('lock', name, options);
    return await Lock.acquire(this.#queue(name), options);
  }

  /** Acquires a lock if it is free now. Returns null if it is already held. */
  async tryLock(name: string, options: LockOptions = {}): Promise<Lock | null> {
    checkLock('tryLock', name, options);
    return await Lock.tryAcquire(this.#queue(name), options);
  }

  /**
   * Runs a function under a lock, and releases the lock whether the function returns or throws. Rejects with
   * `lease_not_found` if the lock was lost, or may have been lost, before the function ended.
   */
  async withLock<Result>(
    name: string,
    run: (lock: HeldLock) => Promise<Result> | Result,
    options: LockOptions = {},
  ): Promise<Result> {
    if (typeof run === 'function') checkLock('withLock', name, options);
    return await withLock(this.#queue(name), run, options);
  }

  /** A lock for several holders at a time. Sends nothing until a permit is acquired. */
  semaphore(name: string, options: SemaphoreOptions): Semaphore {
    return new Semaphore(this.#queue(name), options);
  }

  /** A leader election, to campaign in or to observe. Sends nothing by itself. */
  election(name: string, options: ElectionOptions = {}): Election {
    return new Election(this.#queue(name), options);
  }

  /**
   * Puts a key that expires when this process ends. Whenever the key is lost, it is put again, until the registration
   * is closed.
   */
  async register(key: Bytes, value: Bytes, options: LeaseOptions = {}): Promise<Registration> {
    return await Registration.begin(this.#backend(), this.#encoding, { key, value }, options);
  }

  /** The key and value of a lock's holder; null if the lock is free. */
  async holderOf(name: string, options: CallOptions = {}): Promise<KeyValue | null> {
    checkLock('holderOf', name);
    checkReadOptions('holderOf', options);
    return await holderOf(this.#queue(name), options);
  }

  /** A scope whose values are stored as JSON, and are validated and typed by a Standard Schema. */
  scope<Input, Output>(prefix: Bytes, options: ScopeOptions<Input, Output>): TypedScope<Input, Output>;
  /**
   * A view of the keys that begin with `prefix`; keys passed to it and returned by it omit the
   * prefix.
   */
  scope(prefix: Bytes): Keyspace;
  scope<Input, Output>(
    prefix: Bytes,
    options?: ScopeOptions<Input, Output>,
  ): Keyspace | TypedScope<Input, Output> {
    const scope: Keyspace = new Scope(this, this.#backend, this.#encoding, prefix);
    if (options === undefined) return scope;
    // The codec comes first, because it explains the usual mistake of passing a schema instead of the options.
    const codec = new JsonCodec(options);
    checkScopeOptions('scope', options);
    return scope.#typed(codec);
  }

  #typed<Input, Output>(codec: JsonCodec<Input, Output>): TypedScope<Input, Output> {
    return new TypedScope(this, codec, {
      mirror: (options, prepare) => {
        const { interception } = this.#backend();
        const open = (): Promise<Mirror> => Mirror.open(this.#backend(), this.#encoding, options, prepare);
        return (
          interception?.run('mirror', keysOrNone(startOfRange, options, this.#encoding), options, open) ??
          open()
        );
      },
      scope: (prefix) => this.scope(prefix).#typed(codec),
    });
  }

  #queue(name: string): LockQueue {
    return { backend: this.#backend(), encoding: this.#encoding, name };
  }

  #body(plan: TransactionPlan): Uint8Array {
    return bodyOf(plan, this.#encoding);
  }
}

class Scope extends Keyspace {
  readonly #parent: Keyspace;
  readonly #toParent: (key: Bytes) => Uint8Array;
  readonly #prefixBytes: number;

  constructor(parent: Keyspace, backend: () => Backend, encoding: Encoding<Bytes>, prefix: Bytes) {
    super(backend, encoding.key(prefix));
    this.#parent = parent;
    this.#toParent = encodingOf(encodingOf(new Uint8Array(0)).key(prefix)).key;
    this.#prefixBytes = this.#toParent('').length;
    const { interception } = backend();
    if (interception !== undefined)
      new MethodInterceptor(interception, encodingOf(encoding.key(prefix))).keyspace(this);
  }

  override async get(key: Bytes, options?: GetOptions): Promise<ReadValue | null> {
    return this.#fromParent(await onKey(key, () => this.#parent.get(this.#toParent(key), options)));
  }

  override async put(key: Bytes, value: Bytes, options?: PutOptions): Promise<PutResult> {
    const result = await onKey(key, () => this.#parent.put(this.#toParent(key), value, options));
    const { previous, current } = result;
    return {
      ...result,
      ...(previous && { previous: this.#fromParent(previous) }),
      ...(current && { current: this.#fromParent(current) }),
    };
  }

  override async append(key: Bytes, value: Bytes, options?: ExpiryOptions): Promise<WriteResult> {
    return await onKey(key, () => this.#parent.append(this.#toParent(key), value, options));
  }

  override async delete(key: Bytes, options?: CallOptions): Promise<DeleteResult> {
    return await onKey(key, () => this.#parent.delete(this.#toParent(key), options));
  }

  override async cas(
    key: Bytes,
    expected: Bytes | Expected | null,
    value: Bytes,
    options?: ExpiryOptions,
  ): Promise<CasResult> {
    const result = await onKey(key, () => this.#parent.cas(this.#toParent(key), expected, value, options));
    return { ...result, current: this.#fromParent(result.current) };
  }

  #fromParent<Item extends ReadValue>(item: Item | null): Item | null {
    return item === null ? null : withoutPrefix(item, this.#prefixBytes);
  }
}
