import type { Clock } from '@seaworthy/core';

import type { Scheduler } from './bulk-throttle.ts';
import type { WhenWritable } from './when-writable.ts';

/** No more scans begin in a turn of the event loop after this time, in milliseconds. */
const TICK_MS = 2;

/**
 * Reads that go through many keys or changes. Each is over in a few milliseconds, but a thousand fit into one frame, and their answers
 * may be too short to fill any buffer. So they get a part of each turn of the event loop, one client after the other.
 */
export class ScanScheduler {
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  /** By client; the first one is next. */
  readonly #waiting = new Map<WhenWritable, (() => void)[]>();
  /** Null until the first scan of a turn. */
  #endsAt: number | null = null;
  #isUsedUp = false;

  constructor(clock: Clock, scheduler: Scheduler = clock) {
    this.#clock = clock;
    this.#scheduler = scheduler;
  }

  /** Calls `run` when there is time for it and, as `whenWritable` says at that moment, room for its answer. */
  take(whenWritable: WhenWritable, run: (isWanted: boolean) => void): void {
    whenWritable((isWanted) => {
      if (isWanted && this.#isUsedUp) return this.#wait(whenWritable, run);
      const endsAt = this.#endsAt ?? this.#begin();
      // One that asks for its next page at once has to queue for it.
      this.#isUsedUp = true;
      run(isWanted);
      this.#isUsedUp = this.#clock.monotonicNow() >= endsAt;
    });
  }

  #wait(whenWritable: WhenWritable, run: (isWanted: boolean) => void): void {
    const own = this.#waiting.get(whenWritable) ?? [];
    own.push(() => this.take(whenWritable, run));
    this.#waiting.set(whenWritable, own);
  }

  #begin(): number {
    this.#scheduler.defer(() => {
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
    return (this.#endsAt = this.#clock.monotonicNow() + TICK_MS);
  }
}
