/** A deadline that begins anew whenever a count, such as that of undone jobs, is lower than ever. */
export class Patience {
  readonly #ms: number;
  #lowest: number;
  endsAt: number;

  constructor(ms: number, count = Infinity) {
    [this.#ms, this.#lowest, this.endsAt] = [ms, count, performance.now() + ms];
  }

  get isOver(): boolean {
    return performance.now() >= this.endsAt;
  }

  observe(count: number): void {
    if (count >= this.#lowest) return;
    this.#lowest = count;
    this.renew();
  }

  renew(): void {
    this.endsAt = performance.now() + this.#ms;
  }
}
