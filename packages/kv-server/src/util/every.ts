import type { Cancel, Clock } from '@seaworthy/core';

/** Calls `run` every `ms` milliseconds, the first time after that long, until what is returned is called: by `run` itself, too. */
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
