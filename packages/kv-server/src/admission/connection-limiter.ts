import type { Clock } from '@seaworthy/core';

/** A client connection that holds a slot of the {@link ConnectionLimiter}. */
export interface TrackedConnection {
  /** When the connection's last request arrived, on the server's clock. Null if it has sent none. */
  readonly lastRequestAt: number | null;
  /** Whether the connection is waiting for an answer. */
  readonly isWaiting: boolean;
  /** Whether reading is paused. If so, the client may have sent a request that the server has not seen. */
  readonly isPaused: boolean;
  /** Whether the connection has switched from HTTP/1 to a protocol with many requests in flight. */
  readonly isUpgraded?: boolean;
  /** Closes the connection, which has no request in flight. */
  evict(): void;
}

/**
 * A connection may be evicted this long after its final response. The client may still be sending a body that the
 * server does not want.
 */
const LEAVING_MS = 200;
/** A connection that never sent a request may be evicted after this long. */
const SILENT_MS = 100;
/** Any other connection may be evicted this long after its last request. */
const IDLE_MS = 10_000;
/** Bounds the search for a connection to evict, per new connection. */
const MAX_CANDIDATES = 32;

/**
 * A connection limit with eviction, so that idle connections cannot lock clients out. At the limit, a new connection
 * replaces an existing one. The first choice is the oldest connection that has had its final response. The second is
 * the oldest that never sent a request, and the third is one that has long been idle.
 */
export class ConnectionLimiter {
  readonly #clock: Clock;
  readonly #count: number;
  /** Connections that had sent no request when last examined, with their arrival times; oldest first. */
  readonly #silent = new Map<TrackedConnection, number>();
  /**
   * Connections that have sent a request, in approximate LRU order. A connection that is found to be active moves to
   * the end.
   */
  readonly #active = new Set<TrackedConnection>();
  /** Connections that have had their final response, with the time of that response. */
  readonly #leaving = new Map<TrackedConnection, number>();

  constructor(clock: Clock, count: number) {
    this.#clock = clock;
    this.#count = count;
  }

  get taken(): number {
    return this.#silent.size + this.#active.size + this.#leaving.size;
  }

  /** Gives a new connection a slot; false if none is free and no connection can be evicted. */
  take(tracked: TrackedConnection, hasMemory = true): boolean {
    const isFull = this.taken >= this.#count;
    if ((isFull || !hasMemory) && !this.#evictOne(!isFull)) return false;
    this.#silent.set(tracked, this.#clock.monotonicNow());
    return true;
  }

  /** Records that the connection has had its final response and should close soon. */
  markClosing(tracked: TrackedConnection): void {
    if (this.#silent.delete(tracked) || this.#active.delete(tracked))
      this.#leaving.set(tracked, this.#clock.monotonicNow());
  }

  /** Frees the slot of a closed connection. */
  release(tracked: TrackedConnection): void {
    this.#silent.delete(tracked);
    this.#active.delete(tracked);
    this.#leaving.delete(tracked);
  }

  /**
   * `sparesUpgraded` excludes upgraded connections from eviction. A client of the native protocol or of gRPC has only
   * one connection, and would not be able to open another.
   */
  #evictOne(sparesUpgraded: boolean): boolean {
    const idle = this.#longLeaving() ?? this.#longSilent() ?? this.#longIdle(sparesUpgraded);
    if (idle === null) return false;
    this.release(idle);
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
      if (hasRequested) this.#active.add(tracked);
      else this.#silent.set(tracked, now);
      if (!hasRequested && ++paused === MAX_CANDIDATES) return null;
    }
    return null;
  }

  #longIdle(sparesUpgraded: boolean): TrackedConnection | null {
    const now = this.#clock.monotonicNow();
    let examined = 0;
    for (const tracked of this.#active) {
      const isNeeded = tracked.isWaiting || (sparesUpgraded && tracked.isUpgraded === true);
      if (!isNeeded && now - (tracked.lastRequestAt ?? 0) >= IDLE_MS) return tracked;
      if (++examined === MAX_CANDIDATES) return null;
      this.#active.delete(tracked);
      this.#active.add(tracked);
    }
    return null;
  }
}
