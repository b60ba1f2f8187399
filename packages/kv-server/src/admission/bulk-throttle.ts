import type { CommandReader } from '@seaworthy/client/wire';
import type { Clock } from '@seaworthy/core';

import type { ReplyCallback } from '../util/reply-callback.ts';
import type { ClientCredit } from './client-credit.ts';

export const DEFAULT_QUEUE_DELAY_MS = 5;
/** Bulk work rests at most so many times as long as it worked. */
const MAX_REST = 7;
/** No more counts as the work of a turn, and of a write: the remainder was that of others. */
const MAX_TICK_MS = 2;
const MAX_WRITE_MS = 30;
/** What a request that was held up adds to the rest. Those in time take from it, so that one in a hundred may be late. */
const REST_PER_DELAY = 0.5;
const LATE_SHARE = 0.01;
/** How soon half of the rest is forgotten. */
const HALF_LIFE_MS = 2_000;
/** Less is not worth a timer; so a single delay, which may have any reason, changes nothing. */
const MIN_REST = 0.6;
/** The quickest answer is remembered for one to two such periods: disks and ways between the nodes change. */
const PERIOD_MS = 30_000;

/** When work that is done in pieces goes on. A clock will do: then it gives way to nobody. */
export interface Scheduler {
  /** The part of a whole piece that may be done at a time. Default 1. */
  readonly share?: number;
  /** Called when a piece begins; calls `run` when it is time for the next. */
  defer(run: () => void): void;
}

/**
 * Lets bulk work give way while it holds up clients that ask for little. As in LEDBAT (RFC 6817), what a request takes beyond the
 * quickest of its kind is taken for time in queues, wherever those are: in this process, at a disk, or at a follower. Bulk work that
 * disturbs nobody is not slowed.
 */
export class BulkThrottle implements Scheduler {
  readonly #clock: Clock;
  readonly #maxDelayMs: number;
  readonly #reads = new MinLatency();
  readonly #writes = new MinLatency();
  /** As it was at {@link #answeredAt}. */
  #rest = 0;
  #answeredAt = 0;

  /** With `maxDelayMs` 0 nobody gives way. */
  constructor(clock: Clock, maxDelayMs: number = DEFAULT_QUEUE_DELAY_MS) {
    this.#clock = clock;
    this.#maxDelayMs = maxDelayMs === 0 ? Infinity : maxDelayMs;
  }

  /** The part of the time that bulk work gets, from 1/8 to 1. */
  get share(): number {
    return 1 / (1 + this.#restNow());
  }

  /** Times a request that is being taken, if none of its connection is. Returns what is to settle it. */
  follow(
    credit: ClientCredit,
    request: CommandReader,
    bytes: number,
    isLightClient: boolean,
    respond: ReplyCallback,
  ): ReplyCallback {
    if (request.op === 'watch' || !credit.countRequest(bytes)) return respond;
    const isRead = request.op === 'get' || request.op === 'query';
    // What is answered on the spot has met no queue.
    const kind = !isRead ? this.#writes : request.isSerializable ? null : this.#reads;
    return this.#timing(credit, isLightClient ? kind : null, respond);
  }

  defer(run: () => void): void {
    if (this.#restNow() === 0) return this.#clock.defer(run);
    const since = this.#clock.monotonicNow();
    this.#clock.defer(() => this.#afterRest(since, MAX_TICK_MS, run));
  }

  /** Bulk writes were under way from `since` until now: calls `run` when there may be more, which is at once as a rule. */
  afterWrite(since: number, run: () => void): void {
    this.#afterRest(since, MAX_WRITE_MS, run);
  }

  #afterRest(since: number, maxWorkMs: number, run: () => void): void {
    const restMs = this.#restNow() * Math.min(maxWorkMs, this.#clock.monotonicNow() - since);
    if (restMs === 0) run();
    else this.#clock.schedule(restMs, run);
  }

  #timing(credit: ClientCredit, kind: MinLatency | null, respond: ReplyCallback): ReplyCallback {
    const since = this.#clock.monotonicNow();
    return (reply) => {
      const now = this.#clock.monotonicNow();
      if (credit.timed(now) && reply.ok && kind !== null) this.#answered(kind, now - since, now);
      respond(reply);
    };
  }

  #answered(kind: MinLatency, tookMs: number, now: number): void {
    const minLatencyMs = kind.with(tookMs, now);
    // Slow disks and long ways vary more by themselves.
    const isLate = tookMs - minLatencyMs > Math.max(this.#maxDelayMs, minLatencyMs);
    const rest = this.#restAt(now) + REST_PER_DELAY * (isLate ? 1 : -LATE_SHARE);
    this.#rest = Math.max(0, Math.min(MAX_REST, rest));
    this.#answeredAt = now;
  }

  #restNow(): number {
    if (this.#rest < MIN_REST) return 0;
    const rest = this.#restAt(this.#clock.monotonicNow());
    if (rest >= MIN_REST) return rest;
    // From here on nobody needs to ask the clock.
    return (this.#rest = 0);
  }

  #restAt(now: number): number {
    return this.#rest * 2 ** ((this.#answeredAt - now) / HALF_LIFE_MS);
  }
}

/** The least of recent times. */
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
