// Deadlines for this package. `awaitWithin` limits the wait for a promise, and leaves no timer behind. `withDeadline`
// builds on it, and is for work that takes a signal and should stop when its time is up.
import type { Cancel, Clock } from '@seaworthy/core';

/** After the abort, `act` has this long to settle with its own result or error. */
export const GRACE_MS = 100;
/** A Node.js timer with a longer delay than this fires immediately. */
export const MAX_TIMER_MS: number = 2 ** 31 - 1;

/**
 * This does not use `systemClock` from the core package, because the watchdog process loads this file and must start
 * quickly.
 */
const REAL_TIME: Pick<Clock, 'schedule'> = {
  schedule(delayMs, run) {
    const timer = setTimeout(run, delayMs);
    return () => clearTimeout(timer);
  },
};

export interface Deadline<Fallback> {
  /** Capped at {@link MAX_TIMER_MS}. Default: only `signal` ends the wait. */
  readonly timeoutMs?: number;
  /** The wait ends `graceMs` after this signal is aborted. */
  readonly signal?: AbortSignal | undefined;
  /** Default: {@link GRACE_MS}. */
  readonly graceMs?: number;
  /** Called if the wait ends before the work does. What it returns or throws is the outcome. */
  readonly onExpiry: (reason: 'timeout' | 'abort') => Fallback;
  readonly clock?: Pick<Clock, 'schedule'>;
}

/** Settles as `work` does, unless the deadline expires first. The work itself is not stopped. */
export async function awaitWithin<Result, Fallback>(
  work: Promise<Result>,
  { timeoutMs, signal, graceMs = GRACE_MS, onExpiry, clock = REAL_TIME }: Deadline<Fallback>,
): Promise<Result | Fallback> {
  const timers: Cancel[] = [];
  const { promise: expired, resolve: expire } = Promise.withResolvers<'timeout' | 'abort'>();
  const onAbort = (): void => void timers.push(clock.schedule(graceMs, () => expire('abort')));
  if (timeoutMs !== undefined)
    timers.push(clock.schedule(Math.min(timeoutMs, MAX_TIMER_MS), () => expire('timeout')));
  if (signal?.aborted === true) onAbort();
  else signal?.addEventListener('abort', onAbort, { once: true });
  try {
    return await Promise.race([work, expired.then(onExpiry)]);
  } finally {
    for (const cancel of timers) cancel();
    signal?.removeEventListener('abort', onAbort);
  }
}

/**
 * Calls `act` with a signal that is aborted after `milliseconds`, or when `signal` is aborted. The wait then ends,
 * whether or not `act` reacts to its signal.
 */
export async function withDeadline<Result>(
  milliseconds: number,
  signal: AbortSignal | undefined,
  act: (signal: AbortSignal) => Promise<Result>,
  clock: Pick<Clock, 'schedule'> = REAL_TIME,
): Promise<Result> {
  const controller = new AbortController();
  const onAbort = (): void => controller.abort(signal?.reason);
  const cancel = clock.schedule(Math.min(milliseconds, MAX_TIMER_MS), () =>
    controller.abort(new DOMException(`no answer within ${milliseconds} ms`, 'TimeoutError')),
  );
  if (signal?.aborted === true) onAbort();
  else signal?.addEventListener('abort', onAbort, { once: true });
  try {
    return await awaitWithin(act(controller.signal), {
      signal: controller.signal,
      clock,
      onExpiry: (): never => {
        throw controller.signal.reason as Error;
      },
    });
  } finally {
    cancel();
    signal?.removeEventListener('abort', onAbort);
  }
}
