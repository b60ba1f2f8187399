import type { Scheduler } from './bulk-throttle.ts';

interface Waiting {
  readonly amount: number;
  readonly run: () => void;
}

/**
 * A budget of bytes or requests per tick of the event loop. The excess runs in later ticks, in FIFO order, so
 * that a burst does not delay heartbeats and other clients.
 */
export class TickBudget {
  readonly #scheduler: Scheduler;
  readonly #fullLimit: number;
  #passed = 0;
  #isTickOver = true;
  #waiting: Waiting[] = [];

  constructor(scheduler: Scheduler, most: number) {
    this.#scheduler = scheduler;
    this.#fullLimit = most;
  }

  get #limit(): number {
    return this.#fullLimit * (this.#scheduler.share ?? 1);
  }

  /** Spends `amount` if it fits into this tick. If not, returns false: pass the work to {@link later}. */
  passes(amount: number): boolean {
    if (this.#waiting.length > 0 || (this.#passed > 0 && this.#passed + amount > this.#limit)) return false;
    this.#passed += amount;
    // Small amounts accumulate across ticks, which saves scheduling a reset for each.
    if (this.#isTickOver && this.#passed > this.#limit / 4) this.#scheduleNextTick();
    return true;
  }

  later(amount: number, run: () => void): void {
    this.#waiting.push({ amount, run });
    if (this.#isTickOver) this.#scheduleNextTick();
  }

  #scheduleNextTick(): void {
    this.#isTickOver = false;
    this.#scheduler.defer(() => {
      this.#isTickOver = true;
      this.#passed = 0;
      const ready: Waiting[] = [];
      while (
        this.#waiting[0] !== undefined &&
        (this.#passed === 0 || this.#passed + this.#waiting[0].amount <= this.#limit)
      ) {
        const next = this.#waiting.shift() as Waiting;
        this.#passed += next.amount;
        ready.push(next);
      }
      if (this.#waiting.length > 0 || this.#passed > this.#limit / 4) this.#scheduleNextTick();
      for (const { run } of ready) run();
    });
  }
}
