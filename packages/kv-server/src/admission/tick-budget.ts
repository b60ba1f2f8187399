import type { Backlog } from './bulk-throttle.ts';

interface Waiting {
  readonly amount: number;
  readonly run: () => void;
}

/**
 * Lets so much pass in one turn of the event loop, be it bytes or requests. What comes on top follows in later turns, in its order,
 * so that heartbeats and other clients have theirs in between.
 */
export class Pace {
  readonly #backlog: Backlog;
  readonly #whole: number;
  #passed = 0;
  #isTurnOver = true;
  #waiting: Waiting[] = [];

  constructor(backlog: Backlog, most: number) {
    this.#backlog = backlog;
    this.#whole = most;
  }

  get #most(): number {
    return this.#whole * (this.#backlog.share ?? 1);
  }

  /** Whether so much may pass at once; else they are to be given to {@link later}. */
  passes(amount: number): boolean {
    if (this.#waiting.length > 0 || (this.#passed > 0 && this.#passed + amount > this.#most)) return false;
    this.#passed += amount;
    // Small ones add up over many turns before anybody needs to know where those end.
    if (this.#isTurnOver && this.#passed > this.#most / 4) this.#awaitNextTurn();
    return true;
  }

  later(amount: number, run: () => void): void {
    this.#waiting.push({ amount, run });
    if (this.#isTurnOver) this.#awaitNextTurn();
  }

  #awaitNextTurn(): void {
    this.#isTurnOver = false;
    this.#backlog.defer(() => {
      this.#isTurnOver = true;
      this.#passed = 0;
      const ready: Waiting[] = [];
      while (
        this.#waiting[0] !== undefined &&
        (this.#passed === 0 || this.#passed + this.#waiting[0].amount <= this.#most)
      ) {
        const next = this.#waiting.shift() as Waiting;
        this.#passed += next.amount;
        ready.push(next);
      }
      if (this.#waiting.length > 0 || this.#passed > this.#most / 4) this.#awaitNextTurn();
      for (const { run } of ready) run();
    });
  }
}
