import type { Cancel, Clock } from '@seaworthy/core';

/**
 * Calls `run` every `ms` milliseconds, first after `ms`, until the returned function is called, which `run`
 * may do too.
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
 * A delay of about `ms` that ends at a multiple of `ms`. The periodic tasks of a process then share their wake-ups,
 * which cost an idle process more than the tasks do.
 */
export function alignedDelay(clock: Clock, ms: number): number {
  const now = Math.floor(clock.monotonicNow());
  return ms > 0 && ms < Infinity ? Math.round(now / ms + 1) * ms - now : ms;
}
