import type { Clock } from '@seaworthy/core';

/** A connection of a client that has a place. */
export interface TrackedConnection {
  /** When it last asked for something, on the server's clock; null if it never did. */
  readonly lastRequestAt: number | null;
  /** Whether it waits for an answer. */
  readonly isWaiting: boolean;
  /** Whether nothing is read from it now, so that it may have asked without being heard. */
  readonly isPaused: boolean;
  /** Ends the connection, on which nothing is under way. */
  evict(): void;
}

/** Who had its last answer may lose its place after this time, in milliseconds: it may still be sending what nobody wants. */
const LEAVING_MS = 200;
/** So may who has not asked for anything after this time. */
const SILENT_MS = 100;
/** And who did, this long after the last time. */
const IDLE_MS = 10_000;
/** So many are looked at for each newcomer. */
const MAX_CANDIDATES = 32;

/**
 * The connections that a server has room for. When all places are taken, a newcomer gets that of somebody who does nothing with
 * it: of those that had their last answer, else of those that never asked for anything, the one that came first; else one that has
 * not asked for long.
 */
export class ConnectionLimiter {
  readonly #clock: Clock;
  readonly #count: number;
  /** Those that had not asked for anything when they were last looked at, and when they came; the first one first. */
  readonly #silent = new Map<TrackedConnection, number>();
  /** Those that had, in about the order of their last requests: who asked since it was looked at goes to the end then. */
  readonly #known = new Set<TrackedConnection>();
  /** Those that had their last answer, and when. */
  readonly #leaving = new Map<TrackedConnection, number>();

  constructor(clock: Clock, count: number) {
    this.#clock = clock;
    this.#count = count;
  }

  get taken(): number {
    return this.#silent.size + this.#known.size + this.#leaving.size;
  }

  /** Gives a place to a newcomer, or says that there is none. */
  take(tracked: TrackedConnection): boolean {
    if (this.taken >= this.#count && !this.#evictOne()) return false;
    this.#silent.set(tracked, this.#clock.monotonicNow());
    return true;
  }

  /** The connection had its last answer, and should end soon. */
  leaves(tracked: TrackedConnection): void {
    if (this.#silent.delete(tracked) || this.#known.delete(tracked))
      this.#leaving.set(tracked, this.#clock.monotonicNow());
  }

  /** The connection is over. */
  leave(tracked: TrackedConnection): void {
    this.#silent.delete(tracked);
    this.#known.delete(tracked);
    this.#leaving.delete(tracked);
  }

  #evictOne(): boolean {
    const idle = this.#longLeaving() ?? this.#longSilent() ?? this.#longIdle();
    if (idle === null) return false;
    this.leave(idle);
    idle.evict();
    return true;
  }

  #longLeaving(): TrackedConnection | null {
    const [first] = this.#leaving;
    if (first === undefined) return null;
    const [tracked, since] = first;
    return this.#clock.monotonicNow() - since < LEAVING_MS ? null : tracked;
  }

  #longSilent(): TrackedConnection | null {
    const now = this.#clock.monotonicNow();
    let paused = 0;
    for (const [tracked, since] of this.#silent) {
      const hasRequested = tracked.lastRequestAt !== null;
      if (!hasRequested && !tracked.isPaused) return now - since < SILENT_MS ? null : tracked;
      this.#silent.delete(tracked);
      if (hasRequested) this.#known.add(tracked);
      else this.#silent.set(tracked, now);
      if (!hasRequested && ++paused === MAX_CANDIDATES) return null;
    }
    return null;
  }

  #longIdle(): TrackedConnection | null {
    const now = this.#clock.monotonicNow();
    let examined = 0;
    for (const tracked of this.#known) {
      if (!tracked.isWaiting && now - (tracked.lastRequestAt ?? 0) >= IDLE_MS) return tracked;
      if (++examined === MAX_CANDIDATES) return null;
      this.#known.delete(tracked);
      this.#known.add(tracked);
    }
    return null;
  }
}
