import type { Cancel, Clock } from '@seaworthy/core';

import type { EventLoop } from './event-loop.ts';
import type { Scheduler } from './scheduler.ts';

/**
 * The clocks of one computer. They may run at the wrong rate, and the wall clock may jump. They keep running when a
 * process ends.
 */
export class ComputerClock {
  readonly #scheduler: Scheduler;
  #rate = 1;
  /** The reading of the monotonic clock when its rate last changed, and the virtual time of that change. */
  #shownMs = 0;
  #sinceMs = 0;
  #wallOffsetMs: number;

  constructor(scheduler: Scheduler, wallOffsetMs: number) {
    this.#scheduler = scheduler;
    this.#wallOffsetMs = wallOffsetMs;
  }

  get rate(): number {
    return this.#rate;
  }

  set rate(rate: number) {
    this.#shownMs = this.monotonicMs;
    this.#sinceMs = this.#scheduler.nowMs;
    this.#rate = rate;
  }

  get monotonicMs(): number {
    return this.#shownMs + (this.#scheduler.nowMs - this.#sinceMs) * this.#rate;
  }

  get wallMs(): number {
    return this.monotonicMs + this.#wallOffsetMs;
  }

  /** Advances both clocks without firing any timer. */
  skip(ms: number): void {
    this.#shownMs += ms;
  }

  jumpWall(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }
}

/** The clock that one process sees, on a computer whose clocks may be wrong. */
export class ProcessClock implements Clock {
  readonly #computer: ComputerClock;
  readonly #loop: EventLoop;
  #timers = 0;

  constructor(computer: ComputerClock, loop: EventLoop) {
    this.#computer = computer;
    this.#loop = loop;
  }

  /** The number of timers that have neither fired nor been cancelled. */
  get timers(): number {
    return this.#timers;
  }

  monotonicNow(): number {
    return this.#computer.monotonicMs;
  }

  wallNow(): number {
    return this.#computer.wallMs;
  }

  schedule(delayMs: number, run: () => void): Cancel {
    let isPending = true;
    const end = (then: () => void): void => {
      if (isPending) this.#timers--;
      isPending = false;
      then();
    };
    this.#timers++;
    const cancel = this.#loop.schedule('timers', Math.max(0, delayMs) / this.#computer.rate, () => end(run));
    return () => end(cancel);
  }

  defer(run: () => void): void {
    this.#loop.defer('timers', run);
  }
}
