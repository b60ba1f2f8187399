import { forCaller, isSeaworthyError, SeaworthyError } from '../errors.ts';
import { CALL_RULES, checkTimeout, MAX_TIMER_MS, type CallOptions } from '../options.ts';
import { callAborted, sleepUnlessAborted } from '../system/timeouts.ts';
import { ANY, optionsCheck, type Rules } from '../system/check-options.ts';
import { linkSignals, onAbort } from '../util/abort.ts';
import type { Encoding } from '../wire/index.ts';
import { bodyOf, type Backend, type RequestOptions } from './backend.ts';
import type { Bytes } from './bytes.ts';
import { remainderOf } from './put-keys.ts';
import { renew } from './renewals.ts';
import { backOff, isTransient } from './retry.ts';
import { onlyOutcome } from './transaction-results.ts';
import { LEASE_TTL } from './validate.ts';

export interface LeaseOptions extends CallOptions {
  /** The lease expires if it is not renewed for this many milliseconds. Default 10 s. */
  readonly ttlMs?: number | undefined;
}

export const LEASE_RULES: Rules<LeaseOptions> = { ...CALL_RULES, ttlMs: LEASE_TTL };
const checkLeaseOptions = optionsCheck<LeaseOptions>(LEASE_RULES);

export function checkLease(method: string, options: LeaseOptions): void {
  checkLeaseOptions(method, options);
  if (options.timeoutMs !== undefined) checkTimeout(options.timeoutMs);
}

export interface ReleaseOptions extends CallOptions {
  /** Receives the error if the lease was not revoked in time. The client keeps trying until it is closed. */
  readonly onError?: ((error: SeaworthyError) => void) | undefined;
}

/** Renewals per TTL. */
const RENEWALS = 3;
const DEFAULT_TTL_MS = 10_000;
/** Limits the number of requests for a lease whose TTL is too short for the link's latency. */
const MAX_LATE_ANSWERS = 4;
/** How long the client waits for the answer to an aborted grant, so that it can revoke the granted lease. */
const ABORTED_GRANT_MS = 10_000;
/**
 * The renewals of waiters use the urgent connection only while there are at most this many waiters. More would congest
 * that connection, which keeps the client's other leases alive.
 */
const MAX_URGENT_WAITERS = 256;
/** For each client, the leases that only hold a waiter's place in a queue. */
const waiting = new WeakMap<Backend, Set<Lease>>();
export const checkReleaseOptions = optionsCheck<ReleaseOptions>({ ...CALL_RULES, onError: ANY });

/**
 * A lease with automatic keep-alive. Keys that are put with it are deleted when it ends. It is
 * renewed until it is released or the process exits; `signal` is aborted when it may have ended in
 * any other way.
 */
export class Lease implements AsyncDisposable {
  readonly id: number;
  readonly ttlMs: number;
  readonly #backend: Backend;
  readonly #encoding: Encoding<Bytes>;
  readonly #lost = new AbortController();
  readonly #released = new AbortController();
  /** Aborted when the cluster that granted the lease was replaced, since the id may now belong to another lease. */
  readonly #replaced: AbortSignal;
  /**
   * A conservative local estimate of the expiry time. The TTL cannot have restarted before the last renewal was sent.
   */
  #endsAt: number;
  /** Whether the cluster has said that the lease does not exist any more. */
  #isGone = false;
  #isRevoking = false;
  /** Whether the caller chose a TTL so short that the round trips had used up most of it when the lease began. */
  #isTooShort = false;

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
  }

  /**
   * @internal Grants a lease. If the answer took much of the TTL to arrive, the lease is renewed first, or replaced if
   * it has already expired.
   */
  static async begin(backend: Backend, encoding: Encoding<Bytes>, options: LeaseOptions): Promise<Lease> {
    const { ttlMs = DEFAULT_TTL_MS } = options;
    const rest = remainderOf(backend, options);
    let lease = await Lease.#grant(backend, encoding, ttlMs, options);
    try {
      for (let late = 1; lease.#leftMs < ttlMs / 2 && late < MAX_LATE_ANSWERS; late++) {
        await lease.#renew(rest());
        if (lease.#isGone) lease = await Lease.#grant(backend, encoding, ttlMs, rest());
      }
    } catch (error) {
      void lease.#revokeInBackground();
      lease.#replaced.throwIfAborted();
      throw error;
    }
    lease.#isTooShort = ttlMs < DEFAULT_TTL_MS && lease.#leftMs < ttlMs / 2;
    void lease.#keepAlive();
    return lease;
  }

  /**
   * The request continues after the caller's signal is aborted, because the lease must then be revoked, and only the
   * answer contains its id.
   */
  static async #grant(
    backend: Backend,
    encoding: Encoding<Bytes>,
    ttlMs: number,
    { timeoutMs, signal }: CallOptions,
  ): Promise<Lease> {
    const { clock } = backend;
    if (signal?.aborted === true) throw callAborted(signal);
    const sentAt = clock.monotonicNow();
    const request = new AbortController();
    const granted = backend
      .transact(bodyOf({ then: [{ grant: ttlMs }] }, encoding), { timeoutMs, signal: request.signal })
      .then((answer) => new Lease(backend, encoding, onlyOutcome(answer, 'lease').lease, ttlMs, sentAt));
    let unlink: (() => void) | undefined;
    try {
      return await new Promise((resolve, reject) => {
        granted.then((lease) => {
          unlink?.();
          resolve(lease);
        }, reject);
        unlink =
          signal &&
          onAbort(signal, () => {
            reject(callAborted(signal));
            const cancel = clock.schedule(ABORTED_GRANT_MS, () => request.abort());
            granted.finally(cancel).then(
              (lease) => lease.#revokeInBackground(),
              () => undefined,
            );
          });
      });
    } catch (error) {
      unlink?.();
      throw forCaller(error);
    }
  }

  /** @internal Marks the lease as belonging to a waiter, until the returned function is called. */
  static markWaiting(lease: Lease): () => void {
    const leases = waiting.get(lease.#backend) ?? new Set();
    waiting.set(lease.#backend, leases.add(lease));
    return () => void leases.delete(lease);
  }

  /**
   * @internal Whether the lease ran out because its renewals went unanswered, in which case a new lease may succeed.
   */
  static hasLapsed(lease: Lease): boolean {
    return lease.#leftMs <= 0 && !lease.#isTooShort;
  }

  /**
   * @internal Throws if the lease may have ended. Checking the signal is not enough, because it is aborted late if the
   * process was paused.
   */
  static check(lease: Lease): void {
    if (lease.#leftMs <= 0) lease.#lose();
    lease.signal.throwIfAborted();
    lease.#replaced.throwIfAborted();
  }

  /** @internal For how long the lease is certain to last, unless it is revoked. */
  static leftMs(lease: Lease): number {
    return lease.#leftMs;
  }

  /** Aborted when the lease has ended, or may have, without having been released. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  /**
   * Revokes the lease and deletes its keys. If the cluster is unreachable, this method does not reject, because in a
   * `finally` block that would hide the original error. Instead it calls `onError`, and the client revokes the lease as
   * soon as it can. If it is called repeatedly or concurrently, each call waits and reports errors separately.
   */
  async release(options: ReleaseOptions = {}): Promise<void> {
    checkReleaseOptions('release', options);
    const { onError, timeoutMs, signal } = options;
    this.#released.abort();
    if (this.#lost.signal.aborted) return;
    try {
      await this.#revoke({ timeoutMs, signal });
    } catch (error) {
      if (!isSeaworthyError(error)) throw error;
      void this.#revokeInBackground();
      if (!this.#isGone) onError?.(error);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }

  get #leftMs(): number {
    return this.#endsAt - this.#backend.clock.monotonicNow();
  }

  async #keepAlive(): Promise<void> {
    const { clock, end } = this.#backend;
    const released = this.#released.signal;
    let sentAt = this.#endsAt - this.ttlMs;
    while (!released.aborted && !this.signal.aborted) {
      const untilDueMs = sentAt + this.ttlMs / RENEWALS - clock.monotonicNow();
      const delayMs = Math.max(0, Math.min(untilDueMs, this.#leftMs, MAX_TIMER_MS));
      await sleepUnlessAborted(clock, delayMs, released, end, this.#replaced);
      const leftMs = this.#leftMs;
      if (released.aborted) return;
      if (this.#replaced.aborted) return this.#lost.abort(this.#replaced.reason);
      if (end.aborted)
        return this.#lost.abort(
          new SeaworthyError('closed', `the client was closed, so lease ${this.id} will end`),
        );
      if (leftMs <= 0) return this.#lose();
      sentAt = clock.monotonicNow();
      // A failed renewal is ignored. The lease is lost only if its time has run out.
      await this.#renew({ timeoutMs: Math.min(leftMs, MAX_TIMER_MS), signal: released }).catch(
        () => undefined,
      );
      if (this.#isGone || this.#leftMs <= 0) return this.#lose();
    }
  }

  async #renew(options: CallOptions): Promise<void> {
    const sentAt = this.#backend.clock.monotonicNow();
    const waiters = waiting.get(this.#backend);
    const kind = waiters?.has(this) === true && waiters.size > MAX_URGENT_WAITERS ? 'background' : 'urgent';
    const { results } = await this.#inCluster(options, (all) => renew(this.#backend, kind, this.id, all));
    if (results[0].ttlMs === 0) this.#isGone = true;
    else this.#endsAt = sentAt + this.ttlMs;
  }

  #lose(): void {
    if (this.#released.signal.aborted) return;
    this.#lost.abort(new SeaworthyError('lease_not_found', `lease ${this.id} has ended, or may have`));
    // An unanswered renewal or a cluster's downtime may have extended the lease.
    void this.#revokeInBackground();
  }

  async #revoke(options: RequestOptions): Promise<void> {
    if (this.#isGone) return;
    try {
      const body = bodyOf({ then: [{ revoke: this.id }] }, this.#encoding);
      await this.#inCluster(options, (all) => this.#backend.transact(body, all));
    } catch (error) {
      if (!isSeaworthyError(error) || error.code !== 'lease_not_found') throw error;
    }
    this.#isGone = true;
  }

  /** Keeps trying until the cluster answers, the cluster is replaced, or the client is closed. */
  async #revokeInBackground(): Promise<void> {
    if (this.#isRevoking) return;
    this.#isRevoking = true;
    for (let retry = 0; !this.#isGone; retry++) {
      try {
        await this.#revoke({ timeoutMs: Infinity, isBackground: true });
      } catch (error) {
        if (!isTransient(error)) break;
        await backOff(this.#backend, retry, this.#replaced);
      }
    }
    this.#isRevoking = false;
  }

  /** Runs a request that also ends when the cluster is replaced. */
  async #inCluster<Result>(
    options: RequestOptions,
    request: (options: RequestOptions) => Promise<Result>,
  ): Promise<Result> {
    const { signal, unlink } = linkSignals(options.signal, this.#replaced);
    try {
      return await request({ ...options, signal });
    } finally {
      unlink();
    }
  }
}
