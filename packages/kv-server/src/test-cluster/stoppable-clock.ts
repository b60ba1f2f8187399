import { systemClock, type Cancel, type Clock } from '@seaworthy/core';

/**
 * The system's clock, whose timers can all be cancelled. The memory network and stopped servers leave short timers
 * behind, which would delay the end of a test's process.
 */
export class StoppableClock implements Clock {
  readonly #timers = new Set<Cancel>();
  #isStopped = false;

  monotonicNow(): number {
    return systemClock.monotonicNow();
  }

  wallNow(): number {
    return systemClock.wallNow();
  }

  defer(run: () => void): void {
    systemClock.defer(run);
  }

  schedule(delayMs: number, run: () => void): Cancel {
    if (this.#isStopped) return () => undefined;
    const clear = systemClock.schedule(delayMs, () => {
      this.#timers.delete(clear);
      run();
    });
    this.#timers.add(clear);
    return () => {
      this.#timers.delete(clear);
      clear();
    };
  }

  stop(): void {
    this.#isStopped = true;
    for (const clear of this.#timers) clear();
    this.#timers.clear();
  }
}
