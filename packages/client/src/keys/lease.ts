import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import { MAX_TIMER_MS, type CallOptions } from '../options.ts';
import { linkSignals } from '../util/abort.ts';
import type { Answer, Encoding } from '../wire/index.ts';
import { bodyOf, sleepUnlessAborted, type Backend, type TransactionPlan } from './backend.ts';
import type { Bytes } from './bytes.ts';
import { onlyOutcome } from './transaction-results.ts';

export interface LeaseOptions extends CallOptions {
  /** The lease ends when nobody was heard of for so long, in milliseconds. Default 10 s. */
  readonly ttlMs?: number | undefined;
}

export interface ReleaseOptions extends CallOptions {
  /** Hears why the cluster could not be told. The lease then ends when its time is over. */
  readonly onError?: ((error: SeaworthyError) => void) | undefined;
}

/** A lease is renewed so many times while it would last. */
const RENEWALS = 3;
const DEFAULT_TTL_MS = 10_000;

/**
 * Keys that are put with a lease end with it. It is renewed for as long as this process lives, until it is released; `signal` is
 * aborted when it may have ended otherwise.
 */
export class Lease implements AsyncDisposable {
  readonly id: number;
  readonly ttlMs: number;
  readonly #backend: Backend;
  readonly #encoding: Encoding<Bytes>;
  readonly #lost = new AbortController();
  readonly #released = new AbortController();
  /** Aborted when the cluster that granted the lease was replaced: the id may be that of another lease now. */
  readonly #replaced: AbortSignal;
  /** When the lease ends as far as this process knows: its time began no earlier than the renewal was sent. */
  #endsAt: number;

  private constructor(
    backend: Backend,
    encoding: Encoding<Bytes>,
    id: number,
    ttlMs: number,
    sentAt: number,
  ) {
    this.#backend = backend;
    this.#encoding = encoding;
    this.id = id;
    this.ttlMs = ttlMs;
    this.#endsAt = sentAt + ttlMs;
    this.#replaced = backend.cluster();
    void this.#keepAlive();
  }

  /** @internal */
  static async begin(backend: Backend, encoding: Encoding<Bytes>, options: LeaseOptions): Promise<Lease> {
    const { ttlMs = DEFAULT_TTL_MS } = options;
    const sentAt = backend.clock.monotonicNow();
    const answer = await backend.transact(bodyOf({ then: [{ grant: ttlMs }] }, encoding), options);
    return new Lease(backend, encoding, onlyOutcome(answer, 'lease').lease, ttlMs, sentAt);
  }

  /** Aborted when the lease has ended, or may have, without having been released. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  /**
   * Ends the lease, and with it its keys. Safe to call twice. It does not reject where the cluster cannot be told, as that would hide
   * the error for which a `finally` was reached: the lease is renewed no more, and ends by its time. `onError` hears of that.
   */
  async release({ onError, ...options }: ReleaseOptions = {}): Promise<void> {
    if (this.#released.signal.aborted) return;
    this.#released.abort();
    if (this.#lost.signal.aborted) return;
    try {
      await this.#transact({ revoke: this.id }, options);
    } catch (error) {
      if (!isSeaworthyError(error)) throw error;
      if (error.code !== 'lease_not_found') onError?.(error);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }

  async #keepAlive(): Promise<void> {
    const { clock, end } = this.#backend;
    const released = this.#released.signal;
    while (!released.aborted) {
      const untilEndMs = Math.max(0, this.#endsAt - clock.monotonicNow());
      await sleepUnlessAborted(
        clock,
        Math.min(this.ttlMs / RENEWALS, untilEndMs, MAX_TIMER_MS),
        released,
        end,
        this.#replaced,
      );
      const leftMs = this.#endsAt - clock.monotonicNow();
      if (released.aborted) return;
      if (this.#replaced.aborted) return this.#lost.abort(this.#replaced.reason);
      if (end.aborted)
        return this.#lost.abort(
          new SeaworthyError('closed', `the client was closed, so lease ${this.id} will end`),
        );
      if (leftMs <= 0 || !(await this.#renew(leftMs))) return this.#lose();
    }
  }

  /** Tries for as long as there is time. Says whether the lease still is, or may be. */
  async #renew(leftMs: number): Promise<boolean> {
    const { clock } = this.#backend;
    const sentAt = clock.monotonicNow();
    try {
      const options = { timeoutMs: Math.min(leftMs, MAX_TIMER_MS), signal: this.#released.signal };
      const answer = await this.#transact({ renew: this.id }, options);
      if (onlyOutcome(answer, 'lease').ttlMs === 0) return false;
      this.#endsAt = sentAt + this.ttlMs;
      return true;
    } catch {
      return clock.monotonicNow() < this.#endsAt;
    }
  }

  #lose(): void {
    if (!this.#released.signal.aborted)
      this.#lost.abort(new SeaworthyError('lease_not_found', `lease ${this.id} has ended, or may have`));
  }

  async #transact(
    action: NonNullable<TransactionPlan['then']>[number],
    options: CallOptions,
  ): Promise<Answer> {
    const { signal, unlink } = linkSignals(options.signal, this.#replaced);
    try {
      return await this.#backend.transact(bodyOf({ then: [action] }, this.#encoding), { ...options, signal });
    } finally {
      unlink();
    }
  }
}
