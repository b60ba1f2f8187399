/** Delivers items in order, each when it is due. */
export class TimedQueue<Item> {
  readonly #items: Item[] = [];
  readonly #schedule: (item: Item) => number;
  readonly #pass: (item: Item) => void;
  /** When the first item is due. */
  #dueAt: number | undefined;
  #timer: NodeJS.Timeout | undefined;

  /**
   * `schedule` is called when an item becomes the first in the queue. It returns when that item is due, on the clock of
   * `performance.now()`. `Infinity` holds the item back.
   */
  constructor(schedule: (item: Item) => number, pass: (item: Item) => void) {
    this.#schedule = schedule;
    this.#pass = pass;
  }

  push(item: Item): void {
    this.#items.push(item);
    if (this.#dueAt === undefined) this.#flush();
  }

  /** Removes and returns the items after the first `count`, which is at least 1. */
  truncate(count: number): Item[] {
    return this.#items.splice(count);
  }

  reschedule(): void {
    this.#dueAt = undefined;
    this.#flush();
  }

  #flush(): void {
    clearTimeout(this.#timer);
    for (let [next] = this.#items; next !== undefined; [next] = this.#items) {
      const restMs = (this.#dueAt ??= this.#schedule(next)) - performance.now();
      if (restMs > 0) {
        if (restMs < Infinity) this.#timer = setTimeout(() => this.#flush(), Math.max(1, restMs)).unref();
        return;
      }
      this.#items.shift();
      this.#dueAt = undefined;
      this.#pass(next);
    }
  }
}
