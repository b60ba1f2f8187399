import type { Scheduler } from './bulk-throttle.ts';

interface Waiting {
  readonly amount: number;
  readonly run: () => void;
}

/**
 * Lets so much pass in one turn of the event loop, be it bytes or requests. What comes on top follows in later turns, in its order,
 * so that heartbeats and other clients have theirs in between.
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

  /** Whether so much may pass at once; else they are to be given to {@link later}. */
  passes(amount: number): boolean {
    if (this.#waiting.length > 0 || (this.#passed > 0 && this.#passed + amount > this.#limit)) return false;
    this.#passed += amount;
    // Small ones add up over many turns before anybody needs to know where those end.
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
