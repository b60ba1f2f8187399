import type { Clock } from '@seaworthy/core';

import type { Backlog } from './bulk-throttle.ts';
import type { InTurn } from './when-writable.ts';

/** No more scans begin in a turn of the event loop after this time, in milliseconds. */
const TURN_MS = 2;

/**
 * Reads that go through many keys or changes. Each is over in a few milliseconds, but a thousand fit into one frame, and their answers
 * may be too short to fill any buffer. So they get a part of each turn of the event loop, one client after the other.
 */
export class Scans {
  readonly #clock: Clock;
  readonly #backlog: Backlog;
  /** By client; the first one is next. */
  readonly #waiting = new Map<InTurn, (() => void)[]>();
  /** Null until the first scan of a turn. */
  #endsAt: number | null = null;
  #isUsedUp = false;

  constructor(clock: Clock, backlog: Backlog = clock) {
    this.#clock = clock;
    this.#backlog = backlog;
  }

  /** Calls `run` when there is time for it and, as `inTurn` says at that moment, room for its answer. */
  take(inTurn: InTurn, run: (isWanted: boolean) => void): void {
    inTurn((isWanted) => {
      if (isWanted && this.#isUsedUp) return this.#wait(inTurn, run);
      const endsAt = this.#endsAt ?? this.#begin();
      // One that asks for its next page at once has to queue for it.
      this.#isUsedUp = true;
      run(isWanted);
      this.#isUsedUp = this.#clock.monotonicNow() >= endsAt;
    });
  }

  #wait(inTurn: InTurn, run: (isWanted: boolean) => void): void {
    const own = this.#waiting.get(inTurn) ?? [];
    own.push(() => this.take(inTurn, run));
    this.#waiting.set(inTurn, own);
  }

  #begin(): number {
    this.#backlog.defer(() => {
      this.#endsAt = null;
      this.#isUsedUp = false;
      for (const [client, own] of this.#waiting) {
        if (this.#isUsedUp) return;
        const next = own.shift();
        this.#waiting.delete(client);
        if (own.length > 0) this.#waiting.set(client, own);
        next?.();
      }
    });
    return (this.#endsAt = this.#clock.monotonicNow() + TURN_MS);
  }
}
