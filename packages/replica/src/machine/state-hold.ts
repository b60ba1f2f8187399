import type { Clock } from '@seaworthy/core';

import { runInSlices } from '../util/run-in-slices.ts';

type Work<Value> = Generator<void, Value, undefined>;

/**
 * Keeps the user's state from changing while it is being read. The `snapshot()` of a JSON machine returns the live
 * state, so applying and restoring must wait until the reader is done. Heartbeats and replication continue meanwhile.
 */
export class StateHold {
  readonly #clock: Clock;
  #readers = 0;
  #released: PromiseWithResolvers<void> | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves once the state may change again; null if it may change now. */
  get released(): Promise<void> | null {
    return this.#released?.promise ?? null;
  }

  /** Holds the state from now until the returned generator finishes, or is ended with `return`. */
  during<Value>(work: Work<Value>): Work<Value> {
    const holding = this.#holding(work);
    holding.next();
    return holding;
  }

  /** Runs `work` in slices, and holds the state from now until its end. */
  async run<Value>(work: Work<Value>): Promise<Value> {
    return (await runInSlices(this.during(work), this.#clock, this.#clock))?.value as Value;
  }

  /** Holds the state from now until `reading` has settled. */
  async until(reading: Promise<void>): Promise<void> {
    this.#enter();
    await reading.finally(() => this.#leave());
  }

  *#holding<Value>(work: Work<Value>): Work<Value> {
    this.#enter();
    try {
      yield;
      return yield* work;
    } finally {
      this.#leave();
    }
  }

  #enter(): void {
    this.#readers++;
    this.#released ??= Promise.withResolvers();
  }

  #leave(): void {
    if (--this.#readers > 0) return;
    this.#released?.resolve();
    this.#released = null;
  }
}
