import type { Clock } from '@seaworthy/core';

/** A connection of a client that has a place. */
export interface Guest {
  /** When it last asked for something, on the server's clock; null if it never did. */
  readonly lastAsked: number | null;
  /** Whether it waits for an answer. */
  readonly isWaiting: boolean;
  /** Whether nothing is read from it now, so that it may have asked without being heard. */
  readonly isHeldUp: boolean;
  /** Ends the connection, on which nothing is under way. */
  dismiss(): void;
}

/** Who had its last answer may lose its place after this time, in milliseconds: it may still be sending what nobody wants. */
const LEAVING_MS = 200;
/** So may who has not asked for anything after this time. */
const SILENT_MS = 100;
/** And who did, this long after the last time. */
const IDLE_MS = 10_000;
/** So many are looked at for each newcomer. */
const LOOKS = 32;

/**
 * The connections that a server has room for. When all places are taken, a newcomer gets that of somebody who does nothing with
 * it: of those that had their last answer, else of those that never asked for anything, the one that came first; else one that has
 * not asked for long.
 */
export class Places {
  readonly #clock: Clock;
  readonly #count: number;
  /** Those that had not asked for anything when they were last looked at, and when they came; the first one first. */
  readonly #silent = new Map<Guest, number>();
  /** Those that had, in about the order of their last requests: who asked since it was looked at goes to the end then. */
  readonly #known = new Set<Guest>();
  /** Those that had their last answer, and when. */
  readonly #leaving = new Map<Guest, number>();

  constructor(clock: Clock, count: number) {
    this.#clock = clock;
    this.#count = count;
  }

  get taken(): number {
    return this.#silent.size + this.#known.size + this.#leaving.size;
  }

  /** Gives a place to a newcomer, or says that there is none. */
  take(guest: Guest): boolean {
    if (this.taken >= this.#count && !this.#makeRoom()) return false;
    this.#silent.set(guest, this.#clock.monotonicNow());
    return true;
  }

  /** The connection had its last answer, and should end soon. */
  leaves(guest: Guest): void {
    if (this.#silent.delete(guest) || this.#known.delete(guest))
      this.#leaving.set(guest, this.#clock.monotonicNow());
  }

  /** The connection is over. */
  leave(guest: Guest): void {
    this.#silent.delete(guest);
    this.#known.delete(guest);
    this.#leaving.delete(guest);
  }

  #makeRoom(): boolean {
    const idle = this.#longLeaving() ?? this.#longSilent() ?? this.#longIdle();
    if (idle === null) return false;
    this.leave(idle);
    idle.dismiss();
    return true;
  }

  #longLeaving(): Guest | null {
    const [first] = this.#leaving;
    if (first === undefined) return null;
    const [guest, since] = first;
    return this.#clock.monotonicNow() - since < LEAVING_MS ? null : guest;
  }

  #longSilent(): Guest | null {
    const now = this.#clock.monotonicNow();
    let heldUp = 0;
    for (const [guest, since] of this.#silent) {
      const hasAsked = guest.lastAsked !== null;
      if (!hasAsked && !guest.isHeldUp) return now - since < SILENT_MS ? null : guest;
      this.#silent.delete(guest);
      if (hasAsked) this.#known.add(guest);
      else this.#silent.set(guest, now);
      if (!hasAsked && ++heldUp === LOOKS) return null;
    }
    return null;
  }

  #longIdle(): Guest | null {
    const now = this.#clock.monotonicNow();
    let looks = 0;
    for (const guest of this.#known) {
      if (!guest.isWaiting && now - (guest.lastAsked ?? 0) >= IDLE_MS) return guest;
      if (++looks === LOOKS) return null;
      this.#known.delete(guest);
      this.#known.add(guest);
    }
    return null;
  }
}
