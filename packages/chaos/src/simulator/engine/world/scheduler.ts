// Named imports keep the real functions while a test runner's fake timers replace the global ones.
import { nextTick } from 'node:process';
import { setImmediate } from 'node:timers';

import type { Cancel } from '@seaworthy/core';

interface Event {
  readonly atMs: number;
  readonly order: number;
  run: (() => void) | null;
}

/**
 * Times are rounded up to multiples of 1/1024 ms. Otherwise, a timer whose delay is the difference of two clock
 * readings could fire slightly early because of a rounding error. It would then be rescheduled with no delay, for ever.
 */
const GRID = 1_024;

/**
 * Discrete-event scheduler in virtual time. Events run in the order of their times, ties in the order of
 * scheduling, which makes runs deterministic. Deferred tasks run right after the event that deferred them.
 */
export class Scheduler {
  /** A binary min-heap. */
  readonly #heap: Event[] = [];
  #deferred: (() => void)[] = [];
  #made = 0;
  #nowMs = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  schedule(delayMs: number, run: () => void): Cancel {
    const atMs = Math.ceil((this.#nowMs + Math.max(0, delayMs)) * GRID) / GRID;
    const event: Event = { atMs, order: this.#made++, run };
    this.#push(event);
    return () => (event.run = null);
  }

  defer(run: () => void): void {
    this.#deferred.push(run);
  }

  get hasDeferred(): boolean {
    return this.#deferred.length > 0;
  }

  runDeferred(): void {
    while (this.#deferred.length > 0) {
      const batch = this.#deferred;
      this.#deferred = [];
      for (const run of batch) run();
    }
  }

  /** Runs the next event, if one is due by `endMs`. */
  step(endMs: number): boolean {
    for (;;) {
      const [next] = this.#heap;
      if (next === undefined || next.atMs > endMs) return false;
      this.#pop();
      if (next.run === null) continue;
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      next.run();
      this.runDeferred();
      return true;
    }
  }

  #push(event: Event): void {
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const above = (at - 1) >> 1;
      const parent = heap[above] as Event;
      if (!isBefore(event, parent)) break;
      heap[at] = parent;
      at = above;
    }
    heap[at] = event;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop() as Event;
    if (heap.length === 0) return;
    let at = 0;
    for (;;) {
      const left = 2 * at + 1;
      if (left >= heap.length) break;
      const right = left + 1;
      const child = right < heap.length && isBefore(heap[right] as Event, heap[left] as Event) ? right : left;
      if (!isBefore(heap[child] as Event, last)) break;
      heap[at] = heap[child] as Event;
      at = child;
    }
    heap[at] = last;
  }
}

function isBefore(one: Event, other: Event): boolean {
  return one.atMs < other.atMs || (one.atMs === other.atMs && one.order < other.order);
}

/**
 * Drains the microtask queue. That settles everything that can settle, because promise chains in a simulation wait only
 * for scheduler events.
 *
 * The caller must itself be running in a promise callback. Node then runs a `nextTick` callback after all pending
 * microtasks, without a tick of the event loop.
 */
export function settlePromises(): Promise<void> {
  return new Promise((resolve) => nextTick(resolve));
}

/** Yields to Node's event loop, for signals and the like. */
export function yieldToNode(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
