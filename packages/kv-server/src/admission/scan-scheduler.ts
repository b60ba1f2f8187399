import type { Clock } from '@seaworthy/core';

import type { Scheduler } from './bulk-throttle.ts';
import type { Waiter, WhenWritable } from './semaphore.ts';

/** No further scan begins in a tick of the event loop after this many milliseconds. */
const TICK_MS = 2;

/**
 * Time slicing for reads that scan many keys or changes. Each takes a few milliseconds, but a thousand fit
 * into one frame, and their answers may be too short to trigger backpressure. So scans get a slice of each
 * tick of the event loop, round robin by client.
 */
export class ScanScheduler {
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  /** By client; the first one is next. */
  readonly #waiting = new Map<WhenWritable, (() => void)[]>();
  /** Null until the first scan of a tick. */
  #endsAt: number | null = null;
  #isUsedUp = false;

  constructor(clock: Clock, scheduler: Scheduler = clock) {
    this.#clock = clock;
    this.#scheduler = scheduler;
  }

  /** Calls `run` when the tick has time left and, checked at that moment, the client can take the answer. */
  take(whenWritable: WhenWritable, run: Waiter): void {
    whenWritable((isWanted) => {
      if (isWanted && this.#isUsedUp) return this.#wait(whenWritable, run);
      const endsAt = this.#endsAt ?? this.#begin();
      // A scan that requests its next page from within `run` must queue.
      this.#isUsedUp = true;
      run(isWanted);
      this.#isUsedUp = this.#clock.monotonicNow() >= endsAt;
    });
  }

  #wait(whenWritable: WhenWritable, run: Waiter): void {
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
