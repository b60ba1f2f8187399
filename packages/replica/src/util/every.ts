import type { Cancel, Clock } from '@seaworthy/core';

/**
 * Calls `run` every `ms` milliseconds, starting after `ms`. Calling the returned function stops it, and `run` itself
 * may do so.
 */
export function every(clock: Clock, ms: number, run: () => void): Cancel {
  const next = (): void => {
    cancel = clock.schedule(alignedDelay(clock, ms), next);
    run();
  };
  let cancel = clock.schedule(ms, next);
  return () => cancel();
}

/**
 * Returns a delay of about `ms` that ends at a multiple of `ms`. The periodic tasks of a process then wake up together.
 * For an idle process, waking up costs more than the tasks themselves.
 */
export function alignedDelay(clock: Clock, ms: number): number {
  const now = Math.floor(clock.monotonicNow());
  return ms > 0 && ms < Infinity ? Math.round(now / ms + 1) * ms - now : ms;
}
