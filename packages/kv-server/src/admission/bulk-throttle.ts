// A watch that is catching up on past changes is never throttled. After a compaction, the store keeps only a limited
// amount of history for such watches. A throttled watch could therefore lose changes that it has not read yet.
import type { CommandReader } from '@seaworthy/client/wire';
import type { Clock } from '@seaworthy/core';

import type { ReplyCallback } from '../util/reply-callback.ts';
import type { ClientCredit } from './client-credit.ts';

export const DEFAULT_QUEUE_DELAY_MS = 5;
/** The maximum rest factor: bulk work pauses for at most this many times as long as it has worked. */
const MAX_REST = 7;
/**
 * Caps on the time that counts as the work of one tick and of one write. Any time beyond a cap is assumed to have been
 * spent on other work.
 */
const MAX_TICK_MS = 2;
const MAX_WRITE_MS = 30;
/**
 * Each late request adds this to the rest factor. Punctual requests reduce the factor, so one request in a hundred
 * may be late without effect.
 */
const REST_PER_DELAY = 0.5;
const LATE_SHARE = 0.01;
/** Half-life of the rest factor. */
const HALF_LIFE_MS = 2_000;
/**
 * A smaller rest factor is ignored, because the pause is not worth a timer. A single late request, which may have any
 * cause, does not reach this value.
 */
const MIN_REST = 0.6;
/** The minimum latency is kept for one to two such periods, because disks and network paths change. */
const PERIOD_MS = 30_000;

/** Schedules the next step of work that is done in steps. A `Clock` is a scheduler that never throttles. */
export interface Scheduler {
  /** The fraction of a full step that may be done at a time. Default 1. */
  readonly share?: number;
  /** Called when a step begins; calls `run` when the next step is due. */
  defer(run: () => void): void;
}

/**
 * Delay-based throttle that keeps bulk work from starving light clients. As in LEDBAT (RFC 6817), a request's
 * latency above the minimum for its kind counts as queueing delay, whether in this process, at a disk or at a
 * follower. Bulk work that delays no light client is not slowed.
 */
export class BulkThrottle implements Scheduler {
  readonly #clock: Clock;
  readonly #maxDelayMs: number;
  readonly #reads = new MinLatency();
  readonly #writes = new MinLatency();
  /** The rest factor (pause per unit of work) as of {@link #answeredAt}. */
  #rest = 0;
  #answeredAt = 0;

  /** A `maxDelayMs` of 0 turns the throttle off. */
  constructor(clock: Clock, maxDelayMs: number = DEFAULT_QUEUE_DELAY_MS) {
    this.#clock = clock;
    this.#maxDelayMs = maxDelayMs === 0 ? Infinity : maxDelayMs;
  }

  /** The fraction of the time that bulk work gets, from 1/8 to 1. */
  get share(): number {
    return 1 / (1 + this.#restNow());
  }

  /**
   * Samples the latency of a request. Only one request per connection is sampled at a time. Returns the callback to use
   * instead of `respond`.
   */
  follow(
    credit: ClientCredit,
    request: CommandReader,
    bytes: number,
    isLightClient: boolean,
    respond: ReplyCallback,
  ): ReplyCallback {
    if (request.op === 'watch' || !credit.countRequest(bytes)) return respond;
    const isRead = request.op === 'get' || request.op === 'query';
    // A serializable read is answered locally, so its latency says nothing about queues.
    const kind = !isRead ? this.#writes : request.isSerializable ? null : this.#reads;
    const since = this.#clock.monotonicNow();
    return (reply) => {
      const now = this.#clock.monotonicNow();
      if (credit.timed(now) && isLightClient && reply.ok && kind !== null)
        this.#answered(kind, now - since, now);
      respond(reply);
    };
  }

  defer(run: () => void): void {
    if (this.#restNow() === 0) return this.#clock.defer(run);
    const since = this.#clock.monotonicNow();
    this.#clock.defer(() => this.afterWrite(since, run, MAX_TICK_MS));
  }

  /**
   * Call after bulk work (by default, writes) that lasted from `since` until now. Calls `run` when more work may
   * start, which is usually at once.
   */
  afterWrite(since: number, run: () => void, maxWorkMs: number = MAX_WRITE_MS): void {
    const restMs = this.#restNow() * Math.min(maxWorkMs, this.#clock.monotonicNow() - since);
    if (restMs === 0) run();
    else this.#clock.schedule(restMs, run);
  }

  #answered(kind: MinLatency, tookMs: number, now: number): void {
    const minLatencyMs = kind.with(tookMs, now);
    // The threshold grows with the minimum, because slow disks and long network paths have more jitter.
    const isLate = tookMs - minLatencyMs > Math.max(this.#maxDelayMs, minLatencyMs);
    const rest = this.#restAt(now) + REST_PER_DELAY * (isLate ? 1 : -LATE_SHARE);
    this.#rest = Math.max(0, Math.min(MAX_REST, rest));
    this.#answeredAt = now;
  }

  #restNow(): number {
    if (this.#rest < MIN_REST) return 0;
    const rest = this.#restAt(this.#clock.monotonicNow());
    if (rest >= MIN_REST) return rest;
    // Resetting the factor saves later calls from reading the clock.
    return (this.#rest = 0);
  }

  #restAt(now: number): number {
    return this.#rest * 2 ** ((this.#answeredAt - now) / HALF_LIFE_MS);
  }
}

/** The minimum of recent latencies (LEDBAT's base delay). */
class MinLatency {
  #ofThisPeriod = Infinity;
  #ofLastPeriod = Infinity;
  #endsAt = -Infinity;

  with(ms: number, now: number): number {
    if (now >= this.#endsAt) {
      [this.#ofLastPeriod, this.#ofThisPeriod] = [this.#ofThisPeriod, Infinity];
      this.#endsAt = now + PERIOD_MS;
    }
    this.#ofThisPeriod = Math.min(this.#ofThisPeriod, ms);
    return Math.min(this.#ofThisPeriod, this.#ofLastPeriod);
  }
}
