import { collectGarbage, measureHeap } from './heap.ts';
import type { HeapUse } from './heap.ts';

const MIB = 1024 * 1024;
/** V8 may abort once live objects fill 80 % of the heap. */
const USABLE_SHARE = 0.7;
/**
 * The factor by which garbage may grow the heap before a collection is forced. Without this margin, a nearly full heap
 * would be collected all the time.
 */
const GARBAGE_MARGIN = 1.125;
/** Compiled code, results and young garbage make the heap grow too, so a small limit cannot be measured exactly. */
const SLACK = 24 * MIB;
const LONGEST_INTERVAL = 256;

/**
 * Measures the heap, to catch two cases that memory estimates miss: states whose size is not visible, and a heap that
 * is smaller than the memory limit. The heap counts as full when it has grown by the limit since the first measurement,
 * or when V8 would soon abort.
 */
export class HeapWatch {
  readonly #limit: number;
  #baseline = Infinity;
  #lastBytes = 0;
  #interval = 1;
  #countdown = 1;
  /** The heap use after the last garbage collection, and how long that figure is assumed to stay valid. */
  #live: HeapUse | undefined;
  #liveUntil = 0;
  #foundFull = false;

  constructor(limit = Infinity) {
    this.#limit = limit;
  }

  /** Like {@link isFull}, but for use in a loop. It measures less often while the heap grows slowly. */
  poll(reserve = 0): boolean {
    return --this.#countdown <= 0 && this.isFull(reserve);
  }

  /** Whether the heap is full. `reserve` is the number of bytes that may soon be allocated at once. */
  isFull(reserve = 0): boolean {
    const use = measureHeap();
    const bytes = use.heap + use.external;
    const isSlow = Math.abs(bytes - this.#lastBytes) < MIB;
    this.#countdown = this.#interval = isSlow ? Math.min(this.#interval * 2, LONGEST_INTERVAL) : 1;
    this.#lastBytes = bytes;
    this.#baseline = Math.min(this.#baseline, bytes);
    if (!this.#exceeds(use, reserve, GARBAGE_MARGIN)) return false;
    // If the heap stays full, do not run a garbage collection for each of thousands of partitions.
    if (this.#live !== undefined && performance.now() < this.#liveUntil && this.#exceeds(this.#live, 0, 1))
      return true;
    return (this.#foundFull = this.#exceeds(this.#collect(), reserve, 1));
  }

  /**
   * Runs a garbage collection if much memory was just released, since V8 would otherwise grow the heap for the next
   * search.
   */
  dropped(estimatedBytes: number): void {
    if (this.#foundFull || estimatedBytes > SLACK + this.#limit / 4) this.#collect();
    this.#foundFull = false;
  }

  #exceeds({ heap, external, capacity }: HeapUse, reserve: number, margin: number): boolean {
    const growth = heap + external - this.#baseline;
    return growth > (this.#limit + SLACK) * margin || heap + reserve > capacity * USABLE_SHARE * margin;
  }

  #collect(): HeapUse {
    const start = performance.now();
    collectGarbage();
    const end = performance.now();
    this.#liveUntil = end + (end - start);
    return (this.#live = measureHeap());
  }
}
