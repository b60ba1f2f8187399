export interface Timer {
  readonly at: number;
  /** Breaks ties between timers that are due at the same instant. */
  readonly order: number;
  /** Undefined once it is cancelled. */
  run: (() => void) | undefined;
}

const isBefore = (a: Timer, b: Timer): boolean => (a.at - b.at || a.order - b.order) < 0;

/** Virtual time, and the timers that wait for it, in a binary heap. */
export class Timeline {
  /** In milliseconds. */
  now = 0;
  #heap: Timer[] = [];
  #count = 0;

  after(delayMs: number, run: () => void): Timer {
    const timer = { at: this.now + delayMs, order: this.#count++, run };
    const heap = this.#heap;
    let place = heap.length;
    for (; place > 0 && isBefore(timer, heap[(place - 1) >> 1] as Timer); place = (place - 1) >> 1)
      heap[place] = heap[(place - 1) >> 1] as Timer;
    heap[place] = timer;
    return timer;
  }

  /** Moves to the next timer and runs it. False if there is none. */
  step(): boolean {
    for (let timer = this.#pop(); timer !== undefined; timer = this.#pop()) {
      if (timer.run === undefined) continue;
      this.now = timer.at;
      timer.run();
      return true;
    }
    return false;
  }

  /** Drops all timers and resets the time to 0, so that a run does not depend on earlier runs. */
  reset(): void {
    this.#heap = [];
    this.now = 0;
  }

  #pop(): Timer | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return last;
    let place = 0;
    for (let child = 1; child < heap.length; child = 2 * place + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Timer, heap[child] as Timer)) child++;
      if (!isBefore(heap[child] as Timer, last)) break;
      heap[place] = heap[child] as Timer;
      place = child;
    }
    heap[place] = last;
    return first;
  }
}
