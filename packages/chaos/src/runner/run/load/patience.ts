/** A deadline that restarts whenever a count, such as the number of unfinished jobs, reaches a new minimum. */
export class Patience {
  readonly #ms: number;
  readonly #nowMs: () => number;
  #lowest: number;
  endsAt: number;

  constructor(ms: number, nowMs: () => number, count = Infinity) {
    this.#nowMs = nowMs;
    [this.#ms, this.#lowest, this.endsAt] = [ms, count, nowMs() + ms];
  }

  get isOver(): boolean {
    return this.#nowMs() >= this.endsAt;
  }

  /** Says how much longer the wait may last, for the status line. */
  describe(): string {
    return `${Math.max(0, Math.ceil((this.endsAt - this.#nowMs()) / 1000))} s left without progress`;
  }

  observe(count: number): void {
    if (count >= this.#lowest) return;
    this.#lowest = count;
    this.renew();
  }

  renew(): void {
    this.endsAt = this.#nowMs() + this.#ms;
  }
}
