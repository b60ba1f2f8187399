import type { Clock } from '@seaworthy/core';

/** The time slice per tick of the event loop. */
const SLICE_MS = 2;

/** Decides when the next slice runs. A `Clock` is a scheduler that never throttles. */
export interface SliceScheduler {
  /** The fraction of a full slice that may be used. Default 1. */
  readonly share?: number;
  defer(run: () => void): void;
}

/**
 * Runs `work` to its end without blocking the event loop. `costMs` is the time for which the work ran, excluding the
 * pauses. Once `isCancelled` returns true, it ends `work` and resolves with null.
 */
export async function runInSlices<Value>(
  work: Generator<void, Value, undefined>,
  clock: Clock,
  scheduler: SliceScheduler,
  isCancelled: () => boolean = () => false,
): Promise<{ readonly value: Value; readonly costMs: number } | null> {
  let costMs = 0;
  while (!isCancelled()) {
    const nextTick = new Promise<void>((resolve) => scheduler.defer(resolve));
    const start = clock.monotonicNow();
    const endsAt = start + SLICE_MS * (scheduler.share ?? 1);
    let step = work.next();
    while (step.done !== true && clock.monotonicNow() < endsAt) step = work.next();
    costMs += clock.monotonicNow() - start;
    if (step.done === true) return { value: step.value, costMs };
    await nextTick;
  }
  work.return(undefined as Value);
  return null;
}
