import {
  forCaller,
  formatMs,
  invalidArgument,
  isSeaworthyError,
  messageOf,
  SeaworthyError,
} from '../errors.ts';
import { bodyOf, inBackground, type Backend } from '../keys/backend.ts';
import { keyBytes, valueBytes, type Bytes } from '../keys/bytes.ts';
import { withGrace } from '../keys/grace.ts';
import type { KeyValue } from '../keys/key-value.ts';
import {
  checkLease,
  checkReleaseOptions,
  Lease,
  type LeaseOptions,
  type ReleaseOptions,
} from '../keys/lease.ts';
import { untilChanged } from '../keys/lock-queue.ts';
import { textOf } from '../keys/plain-item.ts';
import { onlyOutcome } from '../keys/transaction-results.ts';
import { startTimeout, waitWithin } from '../keys/wait-within.ts';
import { checkCallOptions, checkTimeout, type CallOptions } from '../options.ts';
import { linkSignals, onAbort } from '../util/abort.ts';
import { Emitter } from '../util/emitter.ts';
import type { Encoding } from '../wire/index.ts';
import { backOff, isTransient } from '../keys/retry.ts';

export interface RegistrationEvents {
  /** The key has been registered again, at `revision`. */
  readonly registered: { readonly revision: number };
  /** The key is gone, may be gone, or belongs to another lease. */
  readonly lost: { readonly reason: SeaworthyError };
  /** The cluster has refused an attempt, for example for missing rights. The registration keeps trying. */
  readonly error: { readonly error: SeaworthyError };
}

/** A call of `register` or `update` that waits for its value to be written. */
interface Waiter {
  readonly resolve: (isStored: boolean) => void;
  readonly reject: (error: unknown) => void;
}

const EVENTS: readonly string[] = ['registered', 'lost', 'error'];
/** The backoff is reset once the key has stayed registered for this long. */
const STABLE_MS = 5_000;

/**
 * Keeps a key attached to a lease. A single loop compares the key with its desired state and makes all writes. Each
 * write is conditional on the key being unchanged since it was read.
 *
 * Only the first write takes the key over from another lease, such as the lease of a process that has just been
 * restarted. Later writes wait until the key is free, so two registrations cannot keep taking the key from each other.
 */
export class Registration implements AsyncDisposable {
  readonly key: string;
  /** Marks the requests as background work from the first write on, when `register` has returned. */
  #backend: Backend;
  readonly #encoding: Encoding<Bytes>;
  readonly #keyBytes: Uint8Array;
  readonly #ttlMs: number | undefined;
  readonly #events: Emitter<RegistrationEvents>;
  readonly #ended = new AbortController();
  /** Aborted to make the loop read the key again. */
  #wake = new AbortController();
  #value: Uint8Array;
  /** The last acknowledged write; null before the first. */
  #written: { readonly value: Uint8Array; readonly revision: number; readonly lease: number } | null = null;
  #lease: Lease | null = null;
  /** When the key was registered; null while it is not. */
  #registeredAt: number | null = null;
  #retries = 0;
  #waiters: Waiter[] = [];
  #lastError: SeaworthyError | undefined;
  readonly #loop: Promise<void>;

  private constructor(backend: Backend, encoding: Encoding<Bytes>, key: Bytes, value: Bytes, ttlMs?: number) {
    this.#backend = backend;
    this.#encoding = encoding;
    this.#keyBytes = new Uint8Array(keyBytes(key));
    this.key = textOf(this.#keyBytes);
    this.#value = new Uint8Array(valueBytes(value));
    this.#ttlMs = ttlMs;
    this.#events = new Emitter(backend.clock.defer.bind(backend.clock));
    this.#loop = this.#run();
  }

  /** @internal Resolves after the first write. */
  static async begin(
    backend: Backend,
    encoding: Encoding<Bytes>,
    entry: { readonly key: Bytes; readonly value: Bytes },
    options: LeaseOptions,
  ): Promise<Registration> {
    checkLease('register', options);
    const { ttlMs, timeoutMs, signal } = options;
    const aborted = (): SeaworthyError =>
      new SeaworthyError('aborted', 'the registration was aborted', { cause: signal?.reason });
    if (backend.end.aborted) throw forCaller(backend.end.reason, entry.key);
    if (signal?.aborted === true) throw aborted();
    const registration = new Registration(backend, encoding, entry.key, entry.value, ttlMs);
    const onLate = (): void => {
      const message = `${registration.key} was not registered within ${formatMs(timeoutMs ?? backend.timeoutMs)}`;
      registration.#end(new SeaworthyError('timeout', message, { cause: registration.#lastError }));
    };
    const cancel = startTimeout(backend, timeoutMs, onLate);
    const unlink = signal && onAbort(signal, () => registration.#end(aborted()));
    try {
      if (await registration.#untilWritten()) return registration;
      throw registration.signal.reason;
    } catch (error) {
      await withGrace(backend, registration.signal, (over) => registration.close({ signal: over }));
      throw forCaller(error, entry.key);
    } finally {
      cancel();
      unlink?.();
    }
  }

  /** Whether the key is in the store on this registration's lease, as far as the client can know. */
  get registered(): boolean {
    return this.#registeredAt !== null;
  }

  /** Aborted when the registration has ended permanently, because it or its client was closed. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** Calls `listener` at every event of that name until the returned function is called. */
  on<Name extends keyof RegistrationEvents>(
    name: Name,
    listener: (event: RegistrationEvents[Name]) => void,
  ): () => void {
    if (!EVENTS.includes(name) || typeof listener !== 'function')
      throw invalidArgument('expected the event registered, lost or error, and a function');
    return this.#events.on(name, listener);
  }

  /**
   * Changes the value. Resolves with true once the store has this value or a later one. Resolves with false if the key
   * is currently not registered; the key then gets this value when it is registered again. If the cluster refuses the
   * value, the call rejects, and the previous value is kept. `timeoutMs` and `signal` end only the wait, not the
   * update.
   */
  async update(value: Bytes, options: CallOptions = {}): Promise<boolean> {
    checkCallOptions('update', options);
    const { timeoutMs = Infinity, signal } = options;
    checkTimeout(timeoutMs);
    if (signal?.aborted === true)
      throw new SeaworthyError('aborted', 'the call was aborted', { cause: signal.reason, key: this.key });
    if (this.signal.aborted) throw forCaller(this.signal.reason, this.key);
    this.#value = new Uint8Array(valueBytes(value));
    if (!this.registered) return false;
    this.#wake.abort();
    const tooLate = (): SeaworthyError =>
      new SeaworthyError('timeout', `${this.key} was not updated within ${formatMs(timeoutMs)}`);
    try {
      return await waitWithin(this.#backend, this.#untilWritten(), { timeoutMs, signal }, tooLate);
    } catch (error) {
      // The outcome is unknown, because the loop will still try to write the value.
      if (isSeaworthyError(error) && ['timeout', 'aborted'].includes(error.code))
        throw new SeaworthyError(error.code, error.message, {
          cause: error.cause,
          key: this.key,
          outcome: 'unknown',
        });
      throw forCaller(error, this.key);
    }
  }

  /**
   * Ends the registration by revoking its lease. This deletes the key, unless another registration has taken the key
   * over. Safe to call twice, and does not reject if the cluster is unreachable.
   */
  async close(options: ReleaseOptions = {}): Promise<void> {
    checkReleaseOptions('close', options);
    this.#end(new SeaworthyError('closed', `the registration of ${this.key} is closed`));
    await this.#loop;
    await this.#lease?.release(options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #end(reason: unknown): void {
    this.#registeredAt = null;
    this.#ended.abort(reason);
    for (const waiter of this.#waiters.splice(0)) waiter.resolve(false);
  }

  #untilWritten(): Promise<boolean> {
    return new Promise((resolve, reject) => this.#waiters.push({ resolve, reject }));
  }

  async #run(): Promise<void> {
    const backend = this.#backend;
    const unlinkClient = onAbort(backend.end, () => this.#end(backend.end.reason));
    while (!this.signal.aborted) {
      const { signal, unlink } = linkSignals(this.signal, backend.cluster(), this.#lease?.signal);
      try {
        await this.#reconcile(signal);
      } catch (error) {
        if (!signal.aborted) this.#onError(error);
        await backOff(backend, this.#retries++, this.signal);
      } finally {
        unlink();
      }
    }
    unlinkClient();
  }

  /** Takes one step to bring the key to its desired state, or waits for the key to change. */
  async #reconcile(signal: AbortSignal): Promise<void> {
    const answer = await this.#backend.query(bodyOf({ then: [{ get: this.#keyBytes }] }, this.#encoding), {
      signal,
    });
    const [item] = onlyOutcome(answer, 'get').items;
    const written = this.#written;
    const isOwn = item !== undefined && item.lease === this.#lease?.id;
    if (isOwn && item.modRevision === written?.revision && written.value === this.#value) {
      this.#onRegistered(written.revision);
      return await this.#untilChanged(answer.revision, signal);
    }
    if (!isOwn && this.registered) {
      const what = item === undefined ? 'was deleted, or its lease has ended' : 'was put by another client';
      this.#onLost(new SeaworthyError('lease_not_found', `the key ${this.key} ${what}`));
      // Backs off, so that another client that keeps deleting the key cannot cause a tight loop.
      return await backOff(this.#backend, this.#retries++, signal);
    }
    if (isOwn || written === null || item === undefined || item.lease === 0 || item.lease === written.lease)
      return await this.#write(item, signal);
    await this.#untilChanged(answer.revision, signal);
  }

  async #write(item: KeyValue | undefined, signal: AbortSignal): Promise<void> {
    // After a new lease is granted, the loop starts over and reads the key again. This way the write is aborted if the
    // new lease ends.
    if (this.#lease === null) return await this.#beginLease(signal);
    const [key, value, lease] = [this.#keyBytes, this.#value, this.#lease.id];
    const plan = {
      if: [{ of: key, modRevision: item?.modRevision ?? 0 }],
      then: [{ put: key, value, lease }],
    };
    const covered = new Set(this.#waiters);
    try {
      const { succeeded, revision } = await this.#backend.transact(bodyOf(plan, this.#encoding), { signal });
      if (!succeeded || signal.aborted) return;
      if (this.#written === null) this.#backend = inBackground(this.#backend);
      this.#written = { value, revision, lease };
      this.#onRegistered(revision);
      for (const waiter of covered) waiter.resolve(true);
    } catch (error) {
      if (signal.aborted || isTransient(error) || covered.size === 0) throw error;
      if (this.#value === value) this.#value = this.#written?.value ?? value;
      for (const waiter of covered) waiter.reject(error);
      // The first write was refused, so `register` fails and the registration is closed.
      if (this.#written === null) this.#end(error);
    }
    this.#waiters = this.#waiters.filter((waiter) => !covered.has(waiter));
  }

  async #beginLease(signal: AbortSignal): Promise<void> {
    const lease = await Lease.begin(this.#backend, this.#encoding, { ttlMs: this.#ttlMs, signal });
    this.#lease = lease;
    onAbort(lease.signal, () => this.#dropLease(lease.signal.reason as SeaworthyError));
  }

  #dropLease(reason: SeaworthyError): void {
    void this.#lease?.release();
    this.#lease = null;
    this.#onLost(reason);
  }

  async #untilChanged(revision: number, round: AbortSignal): Promise<void> {
    this.#wake = new AbortController();
    const { signal, unlink } = linkSignals(round, this.#wake.signal);
    const options = { key: this.#keyBytes, since: revision + 1, signal };
    await untilChanged(this.#backend, this.#encoding, options).finally(unlink);
  }

  #onError(thrown: unknown): void {
    const error = isSeaworthyError(thrown)
      ? thrown
      : new SeaworthyError('protocol', messageOf(thrown), { cause: thrown });
    this.#lastError = error;
    if (error.code === 'lease_not_found') this.#dropLease(error);
    if (isTransient(error)) return;
    if (this.#written === null) return this.#end(error);
    this.#onLost(error);
    this.#events.emit('error', { error });
  }

  #onRegistered(revision: number): void {
    if (this.registered || this.signal.aborted || this.#lease === null) return;
    this.#registeredAt = this.#backend.clock.monotonicNow();
    this.#events.emit('registered', { revision });
  }

  #onLost(reason: SeaworthyError): void {
    if (this.#registeredAt === null) return;
    if (this.#backend.clock.monotonicNow() - this.#registeredAt >= STABLE_MS) this.#retries = 0;
    this.#registeredAt = null;
    for (const waiter of this.#waiters.splice(0)) waiter.resolve(false);
    this.#events.emit('lost', { reason });
  }
}
