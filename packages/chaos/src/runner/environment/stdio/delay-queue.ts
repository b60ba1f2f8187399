/** Holds items for whole milliseconds, with one timer. Items of equal delay keep their order. */
export class DelayQueue<Item> {
  readonly #release: (item: Item) => void;
  readonly #byDueMs = new Map<number, Item[]>();
  /** Nothing is due before this time. */
  #nextMs = Infinity;
  #timer: NodeJS.Timeout | undefined;

  constructor(release: (item: Item) => void) {
    this.#release = release;
  }

  add(item: Item, delayMs: number): void {
    const dueMs = Math.round(performance.now() + delayMs);
    const items = this.#byDueMs.get(dueMs);
    if (items === undefined) this.#byDueMs.set(dueMs, [item]);
    else items.push(item);
    if (dueMs < this.#nextMs) this.#wakeAt(dueMs);
  }

  clear(): void {
    this.#byDueMs.clear();
    this.#wakeAt(Infinity);
  }

  #wakeAt(timeMs: number): void {
    clearTimeout(this.#timer);
    this.#nextMs = timeMs;
    if (timeMs < Infinity)
      this.#timer = setTimeout(() => this.#releaseDue(), Math.max(0, timeMs - performance.now()));
  }

  #releaseDue(): void {
    const nowMs = Math.round(performance.now());
    const due: Item[][] = [];
    let timeMs = this.#nextMs;
    for (; this.#byDueMs.size > 0 && (timeMs <= nowMs || !this.#byDueMs.has(timeMs)); timeMs++) {
      const items = this.#byDueMs.get(timeMs);
      if (items !== undefined) due.push(items);
      this.#byDueMs.delete(timeMs);
    }
    this.#wakeAt(this.#byDueMs.size > 0 ? timeMs : Infinity);
    for (const items of due) for (const item of items) this.#release(item);
  }
}
