import type { Scheduler } from './bulk-throttle.ts';
import { Semaphore } from './semaphore.ts';

/**
 * A budget of bytes or requests per tick of the event loop. The excess runs in later ticks, in FIFO order, so
 * that a burst does not delay heartbeats and other clients.
 */
export class TickBudget {
  readonly #scheduler: Scheduler;
  readonly #limit: () => number;
  readonly #spent: Semaphore;
  #isResetDue = false;

  constructor(scheduler: Scheduler, most: number) {
    this.#scheduler = scheduler;
    this.#limit = () => most * (scheduler.share ?? 1);
    this.#spent = Semaphore.of(this.#limit);
  }

  get waiting(): number {
    return this.#spent.waiting;
  }

  /**
   * Spends `amount` if it fits into this tick. Otherwise returns false, and the caller should pass the work to {@link
   * later}.
   */
  passes(amount: number): boolean {
    if (!this.#spent.tryTake(amount)) return false;
    // Small amounts accumulate across ticks, which saves scheduling a reset for each.
    if (!this.#isResetDue && this.#spent.taken > this.#limit() / 4) this.#resetSoon();
    return true;
  }

  /** Calls `run` in a later tick. */
  later(amount: number, run: () => void): void {
    this.#spent.enqueue(run, amount);
    this.#resetSoon();
  }

  #resetSoon(): void {
    if (this.#isResetDue) return;
    this.#isResetDue = true;
    this.#scheduler.defer(() => {
      this.#isResetDue = false;
      // Schedule the next reset before the work runs, because a throttling scheduler measures the duration of that
      // work.
      if (this.#spent.waiting > 0) this.#resetSoon();
      this.#spent.release(this.#spent.taken);
    });
  }
}
