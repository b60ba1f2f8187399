// A script that forgets to stop its system must still exit. An environment's long-lived processes, servers and polls
// are therefore unreferenced when they are created. Code that waits for one of them keeps the process alive with a
// timer.
import { clearInterval, setInterval } from 'node:timers';

import { MAX_TIMER_MS } from './deadline.ts';

/** Keeps the process alive until the returned function is called. */
export function keepAlive(): () => void {
  const timer = setInterval(() => undefined, MAX_TIMER_MS);
  return () => clearInterval(timer);
}

export function keepAliveUntil<Result>(work: Promise<Result>): Promise<Result> {
  return work.finally(keepAlive());
}
