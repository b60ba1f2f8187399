/**
 * Chooses at random how long a node waits for a leader: at least `patience` ticks, and less than twice that (Raft
 * §5.2). The random values depend only on the seed, so a node's behaviour can be replayed. The generator is a linear
 * congruential generator, of which only the upper bits are used.
 */
export class ElectionTimer {
  #state: number;
  /** The number of ticks since the timer was last reset. */
  elapsed = 0;

  constructor(seed: number) {
    this.#state = seed >>> 0;
    this.redraw();
  }

  /** Restarts the timer with a new random timeout. */
  redraw(): void {
    this.#state = (Math.imul(this.#state, 1_664_525) + 1_013_904_223) >>> 0;
    this.elapsed = 0;
  }

  /** Whether the random timeout for a base of `patience` ticks has passed. */
  isOver(patience: number): boolean {
    return this.elapsed >= this.#drawn(patience);
  }

  /** The fraction of the random timeout that has passed, up to 1. */
  passed(patience: number): number {
    return Math.min(1, this.elapsed / this.#drawn(patience));
  }

  #drawn(patience: number): number {
    return patience + ((this.#state >>> 8) % patience);
  }
}
