import { forCaller, formatMs, isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import { linkSignals, onAbort } from '../util/abort.ts';
import type { Condition, Encoding } from '../wire/index.ts';
import { pinnedToScope } from '../wire/plain.ts';
import { abortAfter, bodyOf, type Backend } from './backend.ts';
import type { Bytes } from './bytes.ts';
import { Lease, type LeaseOptions, type ReleaseOptions } from './lease.ts';
import { untilLost } from './lock-key.ts';
import { becomesHolder, describeQueue, hasRoom, type LockQueue } from './lock-queue.ts';

export interface LockOptions extends LeaseOptions {
  /** The value of the holder's key, visible to other clients. Default: empty. */
  readonly value?: Bytes | undefined;
}

/**
 * A lease-based lock with a fencing token. Another client can acquire it once the lease has ended,
 * and a paused holder may not have noticed yet. So pass {@link Lock.token}, which is higher for
 * every later holder, to the resource that the lock protects; or put {@link Lock.held} among the
 * conditions of every write to the store.
 */
export class Lock implements AsyncDisposable {
  /** The holder's key in the store. */
  readonly key: string;
  /** The fencing token: higher than that of every earlier holder. */
  readonly token: number;
  readonly #queue: LockQueue;
  readonly #lease: Lease;
  readonly #lost = new AbortController();
  readonly #released = new AbortController();

  private constructor(queue: LockQueue, key: string, token: number, lease: Lease) {
    this.#queue = queue;
    this.key = key;
    this.token = token;
    this.#lease = lease;
    onAbort(lease.signal, () => this.#lost.abort(lease.signal.reason));
  }

  /** @internal Joins the queue, and waits until it is a holder. */
  static async acquire(queue: LockQueue, options: LockOptions): Promise<Lock> {
    return (await Lock.#join(queue, options, true)) as Lock;
  }

  /** @internal Null if it would have to wait. */
  static async tryAcquire(queue: LockQueue, options: LockOptions): Promise<Lock | null> {
    const { timeoutMs = queue.backend.timeoutMs, signal } = options;
    // Reading first keeps a client that polls from writing, and from standing in the way of others.
    if (!(await hasRoom(queue, { timeoutMs, signal }))) return null;
    return await Lock.#join(queue, { ...options, timeoutMs }, false);
  }

  static async #join(queue: LockQueue, options: LockOptions, waits: boolean): Promise<Lock | null> {
    const { backend, encoding, name } = queue;
    const { value = '', timeoutMs = Infinity, ttlMs, signal } = options;
    const lease = await Lease.begin(backend, encoding, { ttlMs, signal });
    const late = abortAfter(backend.clock, timeoutMs);
    const { signal: end, unlink } = linkSignals(late.signal, lease.signal, signal);
    try {
      const key = `${name}/${lease.id.toString(16).padStart(14, '0')}`;
      const plan = { then: [{ put: key, value, lease: lease.id }] };
      const answer = await backend.transact(bodyOf(plan, encoding), { signal: end });
      if (!(await becomesHolder(queue, answer.revision, { waits, signal: end }))) {
        await lease.release();
        return null;
      }
      lease.signal.throwIfAborted();
      const lock = new Lock(queue, key, answer.revision, lease);
      void lock.#watchKey(backend, encoding);
      return lock;
    } catch (error) {
      await lease.release();
      if (late.signal.aborted)
        throw new SeaworthyError(
          'timeout',
          `${describeQueue(queue)} was not free within ${formatMs(timeoutMs)}`,
          {
            cause: error,
          },
        );
      if (lease.signal.aborted) throw forCaller(lease.signal.reason);
      throw error;
    } finally {
      late.cancel();
      unlink();
    }
  }

  /** Holds for as long as the lock does: a condition for transactions of any scope. */
  get held(): Condition<Bytes> {
    return pinnedToScope({ of: this.key, createRevision: this.token }, this.#queue.encoding);
  }

  /** Aborted when the lock was lost, or may have been, without having been released. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  /**
   * Releases the lock. Safe to call twice, and does not reject if the cluster is unreachable: see
   * {@link Lease.release}.
   */
  async release(options: ReleaseOptions = {}): Promise<void> {
    this.#released.abort();
    await this.#lease.release(options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }

  /**
   * @internal Asks the cluster whether the lock is still held, and if so sets its key to `value`, if
   * there is one. Throws if the lock was lost or released, or may have been.
   */
  static async confirm(lock: Lock, options: CallOptions, value?: Bytes): Promise<void> {
    const { backend, encoding } = lock.#queue;
    const { key, token } = lock;
    const lease = lock.#lease.id;
    const then = value === undefined ? [] : [{ put: key, value, lease }];
    const body = bodyOf({ if: [{ of: key, createRevision: token, lease }], then }, encoding);
    const { signal, unlink } = linkSignals(options.signal, lock.signal, lock.#released.signal);
    const send = value === undefined ? backend.query : backend.transact;
    const lost = `${describeQueue(lock.#queue)} is no longer held with the token ${token}`;
    try {
      const { succeeded } = await send(body, { timeoutMs: options.timeoutMs, signal });
      if (succeeded) return;
    } catch (error) {
      if (!isSeaworthyError(error) || !(lock.signal.aborted || lock.#released.signal.aborted)) throw error;
      throw new SeaworthyError('lease_not_found', lost, {
        cause: lock.signal.reason,
        outcome: error.outcome,
      });
    } finally {
      unlink();
    }
    throw new SeaworthyError('lease_not_found', lost, { cause: lock.signal.reason });
  }

  /**
   * Detects that another client deleted the key or detached it from the lease: the lease would live
   * on while the next waiter holds the lock.
   */
  async #watchKey(backend: Backend, encoding: Encoding<Bytes>): Promise<void> {
    const { signal, unlink } = linkSignals(this.#released.signal, this.#lease.signal);
    const holder = { key: this.key, token: this.token, lease: this.#lease.id };
    const why = await untilLost(backend, encoding, holder, signal).finally(unlink);
    if (why === null) return;
    this.#lost.abort(why);
    // If only the watch failed, the holder is still working, so its key must stay until the lock is
    // released.
    if (why.code === 'lease_not_found') await this.#lease.release();
  }
}
