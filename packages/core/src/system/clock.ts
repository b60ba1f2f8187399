import { performance } from 'node:perf_hooks';

import { MAX_TIMER_MS, type Clock } from '../ports/clock.ts';

/** The clock of this machine. */
export const systemClock: Clock = {
  monotonicNow: () => performance.now(),
  wallNow: () => Date.now(),
  schedule(delayMs, run) {
    let timer: NodeJS.Timeout;
    const wait = (restMs: number): void => {
      timer =
        restMs > MAX_TIMER_MS
          ? setTimeout(() => wait(restMs - MAX_TIMER_MS), MAX_TIMER_MS)
          : setTimeout(run, restMs);
    };
    wait(delayMs);
    return () => clearTimeout(timer);
  },
  defer(run) {
    setImmediate(run);
  },
};
