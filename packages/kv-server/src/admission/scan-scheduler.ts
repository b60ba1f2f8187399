import type { Clock } from '@seaworthy/core';

import type { Scheduler } from './bulk-throttle.ts';
import type { Waiter, WhenWritable } from './semaphore.ts';

/** No further scan begins in a tick of the event loop after this many milliseconds. */
const TICK_MS = 2;

/**
 * Time slicing for reads that scan many keys or changes. Each scan takes only a few milliseconds, but a thousand
 * requests fit into one frame, and their answers may be too short to trigger backpressure. Scans therefore get a slice
 * of each tick of the event loop, and clients are served round robin.
 */
export class ScanScheduler {
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  /** The waiting scans of each client. The first client is served next. */
  readonly #waiting = new Map<WhenWritable, (() => void)[]>();
  /** Null until the first scan of a tick. */
  #endsAt: number | null = null;
  #isUsedUp = false;

  constructor(clock: Clock, scheduler: Scheduler = clock) {
    this.#clock = clock;
    this.#scheduler = scheduler;
  }

  /** Calls `run` once the tick has time left and, at that same moment, the client can accept the answer. */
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
