import { forCaller, formatMs, isSeaworthyError, SeaworthyError } from '../errors.ts';
import { checkTimeout, type CallOptions } from '../options.ts';
import { optionsCheck } from '../system/check-options.ts';
import { abortAfter } from '../system/timeouts.ts';
import { linkSignals, onAbort } from '../util/abort.ts';
import type { Condition, Encoding } from '../wire/index.ts';
import { pinnedToScope } from '../wire/plain.ts';
import { bodyOf, inBackground, type Backend } from './backend.ts';
import type { Bytes } from './bytes.ts';
import { withGrace } from './grace.ts';
import { checkReleaseOptions, LEASE_RULES, Lease, type LeaseOptions, type ReleaseOptions } from './lease.ts';
import { untilLost } from './lock-key.ts';
import { describeQueue, type LockQueue } from './lock-queue.ts';
import { enqueue, hasRoom } from './lock-waiter.ts';
import { remainderOf } from './put-keys.ts';
import { backOff, isTransient } from './retry.ts';
import { BYTES, checkName } from './validate.ts';

/** A create revision that no key has. */
const NO_TOKEN = Number.MAX_SAFE_INTEGER;

export interface LockOptions extends LeaseOptions {
  /** The value of the holder's key, visible to other clients. Default: empty. */
  readonly value?: Bytes | undefined;
}

const checkLockOptions = optionsCheck<LockOptions>({ ...LEASE_RULES, value: BYTES });

export function checkLock(method: string, name: unknown, options: LockOptions = {}): void {
  checkName(name, 'a lock');
  checkLockOptions(method, options);
  if (options.timeoutMs !== undefined) checkTimeout(options.timeoutMs);
}

/**
 * A lease-based lock with a fencing token. Another client can acquire the lock once the lease has ended, and a paused
 * holder may not have noticed that yet. So pass {@link Lock.token}, which is higher for every later holder, to the
 * resource that the lock protects. For writes to the store, add {@link Lock.held} to the conditions of every write
 * instead.
 */
export class Lock implements AsyncDisposable {
  /** The holder's key in the store. */
  readonly key: string;
  /** The fencing token: higher than that of every earlier holder. */
  readonly token: number;
  readonly #queue: LockQueue;
  readonly #lease: Lease;
  readonly #replaced: AbortSignal;
  readonly #lost = new AbortController();
  readonly #released = new AbortController();

  private constructor(queue: LockQueue, key: string, token: number, lease: Lease) {
    this.#queue = queue;
    this.key = key;
    this.token = token;
    this.#lease = lease;
    this.#replaced = queue.backend.cluster();
    onAbort(lease.signal, () => this.#lost.abort(lease.signal.reason));
  }

  /** @internal Joins the queue, and waits until the caller is a holder. */
  static async acquire(queue: LockQueue, options: LockOptions): Promise<Lock> {
    return (await Lock.#take(queue, { ...options, timeoutMs: options.timeoutMs ?? Infinity }, true)) as Lock;
  }

  /** @internal Returns null if the caller would have to wait. */
  static async tryAcquire(queue: LockQueue, options: LockOptions): Promise<Lock | null> {
    const rest = remainderOf(queue.backend, options);
    // Reading first keeps a polling client from writing, and from delaying other clients with its key in the queue.
    if (!(await hasRoom(queue, rest))) return null;
    return await Lock.#take(queue, { ...options, ...rest() }, false);
  }

  /** @internal */
  static leaseOf(lock: Lock): Lease {
    return lock.#lease;
  }

  /** `timeoutMs` limits the whole call. Without it, each request has the client's default. */
  static async #take(queue: LockQueue, options: LockOptions, waits: boolean): Promise<Lock | null> {
    const { backend, encoding } = queue;
    const { value = '', timeoutMs = Infinity, ttlMs } = options;
    const late = abortAfter(backend.clock, timeoutMs);
    const { signal, unlink } = linkSignals(late.signal, options.signal);
    const call = { signal, timeoutMs: options.timeoutMs === undefined ? undefined : Infinity };
    try {
      for (let retry = 0; ; retry++) {
        let lease: Lease | undefined;
        let lock: Lock | null = null;
        try {
          lease = await Lease.begin(backend, encoding, { ...call, ttlMs });
          lock = await Lock.#join(queue, lease, { ...call, value }, waits);
          return lock;
        } catch (error) {
          if (late.signal.aborted) {
            const message = `${describeQueue(queue)} was not free within ${formatMs(timeoutMs)}`;
            throw new SeaworthyError('timeout', message, { cause: error });
          }
          if (!waits || !isOutage(error, lease)) throw error;
        } finally {
          if (lock === null)
            await withGrace(backend, signal, async (over) => await lease?.release({ signal: over }));
        }
        await backOff(backend, retry, signal);
      }
    } finally {
      late.cancel();
      unlink();
    }
  }

  static async #join(
    queue: LockQueue,
    lease: Lease,
    options: CallOptions & { readonly value: Bytes },
    waits: boolean,
  ): Promise<Lock | null> {
    const { backend, encoding } = queue;
    const { signal, unlink } = linkSignals(options.signal, lease.signal);
    const call = { timeoutMs: options.timeoutMs, signal };
    const stopWaiting = Lease.markWaiting(lease);
    try {
      const { own, waiter } = await enqueue(queue, lease.id, options.value, call);
      while (!(await waiter.isAdmitted(() => call))) {
        if (!waits) return null;
        await waiter.untilAdvanced(signal);
      }
      Lease.check(lease);
      const lock = new Lock(queue, own.key, own.token, lease);
      void lock.#watchKey(inBackground(backend), encoding);
      return lock;
    } catch (error) {
      throw forCaller(lease.signal.aborted ? lease.signal.reason : error);
    } finally {
      stopWaiting();
      unlink();
    }
  }

  /** A condition that is true for as long as the lock is held. It can be used in transactions of any scope. */
  get held(): Condition<Bytes> {
    // A restore may bring the key back, so the condition must fail once the lock is released or the cluster is
    // replaced. A getter makes that apply even to a condition that the caller obtained earlier.
    return Object.defineProperty(
      pinnedToScope<Bytes>({ of: this.key }, this.#queue.encoding),
      'createRevision',
      {
        enumerable: true,
        get: () => (this.#released.signal.aborted || this.#replaced.aborted ? NO_TOKEN : this.token),
      },
    );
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
    checkReleaseOptions('release', options);
    this.#released.abort();
    await this.#lease.release(options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }

  /**
   * @internal Asks the cluster whether the lock is still held. If it is, and `value` is given, sets the lock's key to
   * `value`. Throws if the lock was lost or released, or may have been.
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
   * Detects that another client deleted the key or detached it from the lease. The lease would not reveal this: it
   * would stay alive while the next waiter holds the lock.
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

/**
 * Whether a waiter rejoins the queue after `error`. A waiter does not rejoin if its key was deleted or its lease was
 * revoked on purpose.
 */
function isOutage(error: unknown, lease: Lease | undefined): boolean {
  if (isSeaworthyError(error) && error.code === 'lease_not_found')
    return lease !== undefined && Lease.hasLapsed(lease);
  return isTransient(error);
}
