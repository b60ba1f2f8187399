import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import { linkSignals, onAbort } from '../util/abort.ts';
import type { Condition, Encoding } from '../wire/index.ts';
import { pinnedToScope } from '../wire/plain.ts';
import { bodyOf, type Backend } from './backend.ts';
import type { Bytes } from './bytes.ts';
import type { KeyValue } from './key-value.ts';
import { Lease, type LeaseOptions, type ReleaseOptions } from './lease.ts';
import { list, type ListOptions } from './list.ts';
import { isInQueue, untilLost } from './lock-key.ts';
import { Watch } from './watch.ts';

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
  readonly #lease: Lease;
  readonly #encoding: Encoding<Bytes>;
  readonly #lost = new AbortController();
  readonly #released = new AbortController();

  private constructor(key: string, token: number, lease: Lease, encoding: Encoding<Bytes>) {
    this.#encoding = encoding;
    this.key = key;
    this.token = token;
    this.#lease = lease;
    onAbort(lease.signal, () => this.#lost.abort(lease.signal.reason));
  }

  /** @internal Joins the lock's FIFO queue and waits until all earlier entries are gone. */
  static async acquire(
    backend: Backend,
    encoding: Encoding<Bytes>,
    name: string,
    options: LockOptions,
  ): Promise<Lock> {
    const { value = '', timeoutMs = Infinity, signal } = options;
    const lease = await Lease.begin(backend, encoding, { ...options, timeoutMs: undefined });
    const late = new AbortController();
    const cancel =
      timeoutMs === Infinity ? () => undefined : backend.clock.schedule(timeoutMs, () => late.abort());
    const { signal: end, unlink } = linkSignals(late.signal, lease.signal, signal);
    try {
      const key = `${name}/${lease.id.toString(16).padStart(14, '0')}`;
      const plan = { then: [{ put: key, value, lease: lease.id }] };
      const answer = await backend.transact(bodyOf(plan, encoding), { signal: end });
      await waitForPredecessors(backend, encoding, name, answer.revision, end);
      lease.signal.throwIfAborted();
      const lock = new Lock(key, answer.revision, lease, encoding);
      void lock.#watchKey(backend, encoding);
      return lock;
    } catch (error) {
      await lease.release();
      if (late.signal.aborted)
        throw new SeaworthyError('timeout', `the lock ${name} was not free within ${timeoutMs} ms`, {
          cause: error,
        });
      if (lease.signal.aborted) throw lease.signal.reason;
      throw error;
    } finally {
      cancel();
      unlink();
    }
  }

  /** Holds for as long as the lock does: a condition for transactions of any scope. */
  get held(): Condition<Bytes> {
    return pinnedToScope({ of: this.key, createRevision: this.token }, this.#encoding);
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

/**
 * The keys of a lock's holder and waiters. Skips other keys with the same prefix, such as those of
 * a lock named `name/x`.
 */
async function* queueOf(
  backend: Backend,
  encoding: Encoding<Bytes>,
  name: string,
  options: ListOptions,
): AsyncGenerator<KeyValue, void, undefined> {
  const prefix = `${name}/`;
  for await (const each of list(backend, encoding, {
    prefix,
    timeoutMs: options.timeoutMs,
    signal: options.signal,
  }))
    if (isInQueue(each.key.slice(prefix.length), each.lease)) yield each;
}

/**
 * The oldest key holds the lock, as in etcd. Each waiter watches only its predecessor, which avoids
 * a thundering herd.
 */
async function waitForPredecessors(
  backend: Backend,
  encoding: Encoding<Bytes>,
  name: string,
  own: number,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    let before: KeyValue | undefined;
    let [revision, isThere] = [own, false];
    for await (const each of queueOf(backend, encoding, name, { keysOnly: true, signal })) {
      revision = each.revision;
      isThere ||= each.createRevision === own;
      if (each.createRevision < own && each.createRevision > (before?.createRevision ?? 0)) before = each;
    }
    // This waiter's lease may have expired, and other waiters may be ahead of it now.
    if (!isThere)
      throw new SeaworthyError(
        'lease_not_found',
        `the lease ended, or its key was deleted, before the lock ${name} was free`,
      );
    if (before === undefined) return;
    await untilChanged(backend, encoding, before.keyBytes, revision, signal);
    if (signal.aborted)
      throw new SeaworthyError('aborted', 'the wait for the lock was aborted', { cause: signal.reason });
  }
}

/** Resolves when a key that was there at `revision` is changed or gone, or may be. */
async function untilChanged(
  backend: Backend,
  encoding: Encoding<Bytes>,
  key: Uint8Array,
  revision: number,
  signal: AbortSignal,
): Promise<void> {
  const watch = new Watch(backend, encoding, { key, since: revision + 1, maxSilenceMs: Infinity, signal });
  try {
    for await (const _ of watch) return;
  } catch (error) {
    // The history was compacted, so the waiter reads the queue again.
    if (!isSeaworthyError(error) || error.code !== 'compacted') throw error;
  }
}

/** The key and value of a lock's holder or an election's winner; null if there is none. */
export async function holderOf(
  backend: Backend,
  encoding: Encoding<Bytes>,
  name: string,
  options: CallOptions,
): Promise<KeyValue | null> {
  let first: KeyValue | null = null;
  for await (const each of queueOf(backend, encoding, name, options))
    if (first === null || each.createRevision < first.createRevision) first = each;
  return first;
}
