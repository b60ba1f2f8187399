/**
 * Draws how long a node waits for a leader: from a patience of some ticks to twice as many less one (Raft §5.2). The draws
 * follow from the seed alone, so a node can be replayed. (A linear congruential generator; only its upper bits are used.)
 */
export class ElectionTimer {
  #state: number;
  /** Ticks since the last reason to wait. */
  elapsed = 0;

  constructor(seed: number) {
    this.#state = seed >>> 0;
    this.redraw();
  }

  /** Begins anew with another draw. */
  redraw(): void {
    this.#state = (Math.imul(this.#state, 1_664_525) + 1_013_904_223) >>> 0;
    this.elapsed = 0;
  }

  /** Whether the random timeout for a base of `patience` ticks has passed. */
  isOver(patience: number): boolean {
    return this.elapsed >= this.#drawn(patience);
  }

  /** The share of that which has passed, up to 1. */
  passed(patience: number): number {
    return Math.min(1, this.elapsed / this.#drawn(patience));
  }

  #drawn(patience: number): number {
    return patience + ((this.#state >>> 8) % patience);
  }
}
