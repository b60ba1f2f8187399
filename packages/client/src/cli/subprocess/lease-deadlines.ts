import { MAX_TIMER_MS } from '../../options.ts';
import type { Cancel, ClientClock } from '../../system/ports.ts';

/** The longest time between SIGTERM and SIGKILL. */
export const GRACE_MS = 5_000;
/** Finding and killing the processes takes the same time whatever the TTL, so a short TTL gives a larger share to it. */
const KILL_MS = 200;

/** When a command must be stopped, so that it has ended before its lease can. */
export interface LeaseDeadlines {
  /** Aborted when it is time for SIGTERM. */
  readonly terminate: AbortSignal;
  /** Aborted when it is time for SIGKILL. */
  readonly kill: AbortSignal;
  readonly cancel: Cancel;
}

/**
 * `leftMs` returns the time for which the lease is certain to last. A healthy lease never has much less than two thirds
 * of its TTL left, so the deadlines leave an election more than a third of the TTL.
 */
export function leaseDeadlines(clock: ClientClock, ttlMs: number, leftMs: () => number): LeaseDeadlines {
  const timers = new Map<AbortController, Cancel>();
  const onceLeft = (marginMs: number, due = new AbortController()): AbortSignal => {
    const waitMs = Math.min(leftMs() - marginMs, MAX_TIMER_MS);
    if (waitMs <= 0) due.abort();
    else
      timers.set(
        due,
        clock.schedule(waitMs, () => void onceLeft(marginMs, due)),
      );
    return due.signal;
  };
  const killMs = Math.max(ttlMs / 10, Math.min(ttlMs / 5, KILL_MS));
  return {
    terminate: onceLeft(Math.min(0.3 * ttlMs, killMs + GRACE_MS)),
    kill: onceLeft(killMs),
    cancel: () => timers.forEach((cancel) => cancel()),
  };
}
