import { linkSignals } from '../abort.ts';
import type { Bytes } from '../bytes.ts';
import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import type { Condition, Encoding } from '../wire/index.ts';
import { bodyOf, type Caller } from './caller.ts';
import type { KeyValue } from './key-value.ts';
import { Lease, type LeaseOptions } from './lease.ts';
import { list, type ListOptions } from './list.ts';
import { Watch } from './watch.ts';

export interface LockOptions extends LeaseOptions {
  /** What others see of the holder. Default: nothing. */
  readonly value?: Bytes | undefined;
}

/**
 * A lock that this process holds. Others can hold it once its lease has ended, and this process may not know that yet, as it may have
 * been paused. So pass {@link Lock.token}, which is higher for every later holder, to whatever the lock protects; or put
 * {@link Lock.held} among the conditions of every write to the store.
 */
export class Lock implements AsyncDisposable {
  /** Where the holder stands in the store. */
  readonly key: string;
  /** Higher than that of every earlier holder. */
  readonly token: number;
  readonly #lease: Lease;

  private constructor(key: string, token: number, lease: Lease) {
    this.key = key;
    this.token = token;
    this.#lease = lease;
  }

  /** @internal Waits in line, which is fair, until all before have gone. */
  static async acquire(
    caller: Caller,
    encoding: Encoding<Bytes>,
    name: string,
    options: LockOptions,
  ): Promise<Lock> {
    const { value = '', timeoutMs = Infinity, signal } = options;
    const lease = await Lease.begin(caller, encoding, { ...options, timeoutMs: undefined });
    const late = new AbortController();
    const cancel =
      timeoutMs === Infinity ? () => undefined : caller.clock.schedule(timeoutMs, () => late.abort());
    const { signal: end, unlink } = linkSignals(late.signal, lease.signal, signal);
    try {
      const key = `${name}/${lease.id.toString(16).padStart(14, '0')}`;
      const plan = { then: [{ put: key, value, lease: lease.id }] };
      const answer = await caller.transact(bodyOf(plan, encoding), { signal: end });
      await waitForTurn(caller, encoding, name, answer.revision, end);
      return new Lock(key, answer.revision, lease);
    } catch (error) {
      await lease.release().catch(() => undefined);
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

  /** Holds for as long as the lock does: a condition for transactions. */
  get held(): Condition<Bytes> {
    return { of: this.key, createRevision: this.token };
  }

  /** Aborted when the lock was lost, or may have been, without having been released. */
  get signal(): AbortSignal {
    return this.#lease.signal;
  }

  /** Lets the next one have it. Safe to call twice. */
  async release(options: CallOptions = {}): Promise<void> {
    await this.#lease.release(options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }
}

/** What follows the name of a lock in the key of somebody who holds it or waits for it. */
const LEASE_ID = /^[0-9a-f]{14}$/;

/** All who hold a lock or wait for it. Other keys may begin alike, as those of a lock of which it is a folder. */
async function* queueOf(
  caller: Caller,
  encoding: Encoding<Bytes>,
  name: string,
  options: ListOptions,
): AsyncGenerator<KeyValue, void, undefined> {
  const prefix = `${name}/`;
  for await (const each of list(caller, encoding, {
    prefix,
    timeoutMs: options.timeoutMs,
    signal: options.signal,
  }))
    if (each.lease !== 0 && LEASE_ID.test(each.key.slice(prefix.length))) yield each;
}

/** Whoever put its key first holds the lock. Each waits for the one before, so that an end wakes only the next. */
async function waitForTurn(
  caller: Caller,
  encoding: Encoding<Bytes>,
  name: string,
  own: number,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    let before: KeyValue | undefined;
    let [revision, isThere] = [own, false];
    for await (const each of queueOf(caller, encoding, name, { keysOnly: true, signal })) {
      revision = each.revision;
      isThere ||= each.createRevision === own;
      if (each.createRevision < own && each.createRevision > (before?.createRevision ?? 0)) before = each;
    }
    // Its lease may have ended while it waited, and others may be ahead of it now.
    if (!isThere)
      throw new SeaworthyError('lease_not_found', `the lease ended before the lock ${name} was free`);
    if (before === undefined) return;
    await untilDeleted(caller, encoding, before.keyBytes, revision, signal);
    if (signal.aborted)
      throw new SeaworthyError('aborted', 'the wait for the lock was aborted', { cause: signal.reason });
  }
}

/** Resolves when a key that was there at `revision` is gone, or may be. */
async function untilDeleted(
  caller: Caller,
  encoding: Encoding<Bytes>,
  key: Uint8Array,
  revision: number,
  signal: AbortSignal,
): Promise<void> {
  const watch = new Watch(caller, encoding, { key, since: revision + 1, only: 'deletes', signal });
  try {
    for await (const _ of watch) return;
  } catch (error) {
    // The store has forgotten what came next, so whoever waits looks again.
    if (!isSeaworthyError(error) || error.code !== 'compacted') throw error;
  }
}

/** The one that holds a lock, or was elected, and what it said of itself; null where there is none. */
export async function holderOf(
  caller: Caller,
  encoding: Encoding<Bytes>,
  name: string,
  options: CallOptions,
): Promise<KeyValue | null> {
  let first: KeyValue | null = null;
  for await (const each of queueOf(caller, encoding, name, options))
    if (first === null || each.createRevision < first.createRevision) first = each;
  return first;
}
