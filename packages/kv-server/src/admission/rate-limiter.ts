import type { Clock } from '@seaworthy/core';

/** Limits on what callers may send, each per second. An omitted field means no limit. */
export interface RateLimits {
  /** The requests of one caller. Callers are identified by their address. */
  readonly requestsEach?: number | undefined;
  readonly bytesEach?: number | undefined;
  /** Requests of all callers together. */
  readonly requests?: number | undefined;
  readonly bytes?: number | undefined;
  /** The allowed burst, in milliseconds' worth of the rate. Default 1,000. */
  readonly burstMs?: number | undefined;
}

type Unit = 'requests' | 'bytes';

const UNITS: readonly Unit[] = ['requests', 'bytes'];
const DEFAULT_BURST_MS = 1_000;
/** A caller that is idle for this long is forgotten, and no longer counts when a total limit is divided. */
const FORGET_MS = 1_000;

/**
 * The theoretical arrival times of GCRA. Each is the time, on the server's clock, until which past requests have used
 * up a limit.
 */
interface Account {
  /** For the per-caller limit. */
  readonly own: Record<Unit, number>;
  /** For the caller's even share of the total limit. */
  readonly share: Record<Unit, number>;
  lastAt: number;
}

/**
 * Limits requests and bytes per second with the generic cell rate algorithm (GCRA). When the total limit is
 * exceeded, only callers above an even share are refused.
 */
export class RateLimiter {
  readonly #clock: Clock;
  readonly #limits: RateLimits;
  readonly #callers = new Map<string, Account>();
  readonly #all: Record<Unit, number> = { requests: 0, bytes: 0 };
  #forgotAt = 0;

  constructor(clock: Clock, limits: RateLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  /** Null if no limit is set, so that the request path can skip the check. */
  static of(clock: Clock, limits: RateLimits | undefined): RateLimiter | null {
    const { requestsEach, bytesEach, requests, bytes } = limits ?? {};
    const isLimited = [requestsEach, bytesEach, requests, bytes].some((limit) => limit !== undefined);
    return limits !== undefined && isLimited ? new RateLimiter(clock, limits) : null;
  }

  /** Admits a request and returns 0, or returns the milliseconds after which to retry. */
  take(caller: string, bytes: number): number {
    const now = this.#clock.monotonicNow();
    if (now - this.#forgotAt >= FORGET_MS) this.#forget(now);
    const account = this.#accountOf(caller, now);
    const usedUntil = UNITS.map((unit) =>
      Math.max(account.own[unit], Math.min(this.#all[unit], account.share[unit])),
    );
    const waitMs = Math.max(...usedUntil) - now - (this.#limits.burstMs ?? DEFAULT_BURST_MS);
    if (waitMs > 0) return Math.ceil(waitMs);
    for (const unit of UNITS) this.#pay(unit, unit === 'requests' ? 1 : bytes, account, now);
    return 0;
  }

  /**
   * Charges the bytes of a request that was admitted before its size was known. This delays the caller's next requests.
   */
  charge(caller: string, bytes: number): void {
    const now = this.#clock.monotonicNow();
    this.#pay('bytes', bytes, this.#accountOf(caller, now), now);
  }

  #pay(unit: Unit, amount: number, { own, share }: Account, now: number): void {
    const each = this.#limits[unit === 'requests' ? 'requestsEach' : 'bytesEach'];
    const all = this.#limits[unit];
    if (each !== undefined) own[unit] = Math.max(own[unit], now) + (amount * 1_000) / each;
    if (all === undefined) return;
    const ms = (amount * 1_000) / all;
    this.#all[unit] = Math.max(this.#all[unit], now) + ms;
    share[unit] = Math.max(share[unit], now) + ms * this.#callers.size;
  }

  #accountOf(caller: string, now: number): Account {
    let account = this.#callers.get(caller);
    if (account === undefined) {
      account = { own: { requests: 0, bytes: 0 }, share: { requests: 0, bytes: 0 }, lastAt: now };
      this.#callers.set(caller, account);
    }
    account.lastAt = now;
    return account;
  }

  #forget(now: number): void {
    this.#forgotAt = now;
    for (const [caller, { own, share, lastAt }] of this.#callers) {
      const isPaid = UNITS.every((unit) => own[unit] <= now && share[unit] <= now);
      if (isPaid && now - lastAt >= FORGET_MS) this.#callers.delete(caller);
    }
  }
}
