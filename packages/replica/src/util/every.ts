import type { Cancel, Clock } from '@seaworthy/core';

/**
 * Calls `run` every `ms` milliseconds, first after `ms`, until the returned function is called, which `run`
 * may do too.
 */
export function every(clock: Clock, ms: number, run: () => void): Cancel {
  let cancel: Cancel;
  const next = (): void => {
    cancel = clock.schedule(ms, () => {
      next();
      run();
    });
  };
  next();
  return () => cancel();
}
