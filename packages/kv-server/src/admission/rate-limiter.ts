import type { Clock } from '@seaworthy/core';

/** What callers may send. Each is a number per second; without one there is no such limit. */
export interface RateLimits {
  /** Requests of one caller, which is an address. */
  readonly requestsEach?: number | undefined;
  readonly bytesEach?: number | undefined;
  /** Requests of all callers together. */
  readonly requests?: number | undefined;
  readonly bytes?: number | undefined;
  /** So much may come at once, as what comes in so many milliseconds. Default 1,000. */
  readonly burstMs?: number | undefined;
}

type Unit = 'requests' | 'bytes';

const UNITS: readonly Unit[] = ['requests', 'bytes'];
const DEFAULT_BURST_MS = 1_000;
/** Callers that were silent for so long are forgotten, and do not count when all share a limit. */
const FORGET_MS = 1_000;

/** Until when, on the server's clock, what was taken is paid for at the rate of a limit. */
interface Account {
  /** By the limit for each caller. */
  readonly own: Record<Unit, number>;
  /** By an even share of what all may send. */
  readonly share: Record<Unit, number>;
  lastAt: number;
}

/**
 * Holds callers to so many requests and bytes per second (the "generic cell rate algorithm"). Where all together send more than they may,
 * those are refused that take more than an even share.
 */
export class RateLimiter {
  readonly #clock: Clock;
  readonly #limits: RateLimits;
  readonly #burstMs: number;
  readonly #callers = new Map<string, Account>();
  readonly #all: Record<Unit, number> = { requests: 0, bytes: 0 };
  #forgotAt = 0;

  constructor(clock: Clock, limits: RateLimits) {
    this.#clock = clock;
    this.#limits = limits;
    this.#burstMs = limits.burstMs ?? DEFAULT_BURST_MS;
  }

  /** Null where nothing is limited, so that nobody needs to ask. */
  static of(clock: Clock, limits: RateLimits | undefined): RateLimiter | null {
    const { requestsEach, bytesEach, requests, bytes } = limits ?? {};
    const isLimited = [requestsEach, bytesEach, requests, bytes].some((limit) => limit !== undefined);
    return limits !== undefined && isLimited ? new RateLimiter(clock, limits) : null;
  }

  /** Lets a request of so many bytes pass and returns 0, or else after how many milliseconds it may. */
  take(caller: string, bytes: number): number {
    const now = this.#clock.monotonicNow();
    if (now - this.#forgotAt >= FORGET_MS) this.#forget(now);
    const account = this.#accountOf(caller, now);
    const waitMs = Math.max(...UNITS.map((unit) => this.#waitMs(unit, account, now)));
    if (waitMs > 0) return Math.ceil(waitMs);
    for (const unit of UNITS) this.#pay(unit, unit === 'requests' ? 1 : bytes, account, now);
    return 0;
  }

  /** Counts bytes of a request that has passed before its size was known. The caller's next requests wait for them. */
  charge(caller: string, bytes: number): void {
    const now = this.#clock.monotonicNow();
    this.#pay('bytes', bytes, this.#accountOf(caller, now), now);
  }

  #waitMs(unit: Unit, { own, share }: Account, now: number): number {
    const all = Math.min(this.#all[unit], share[unit]);
    return Math.max(own[unit], all) - now - this.#burstMs;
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
