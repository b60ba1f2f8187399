import type { Clock } from '@seaworthy/core';

import type { Scheduler } from './bulk-throttle.ts';

/** A step takes about 2 ms, so the work gets an eighth of the time. */
const STEP_EVERY_MS = 16;
/** A step shorter than this needs no pause, because it was either the last step or too short to delay anything. */
const MIN_STEP_MS = 1;
/** The cluster counts as busy for this long after an entry was applied. */
const BUSY_MS = 100;

/**
 * Slows down background work while the cluster is handling writes. On a follower, the throttle alone would not do that,
 * because it measures only the latency of the node's own clients. Yet every write has to wait for some follower, over
 * several turns of that follower's event loop.
 */
export function yieldToWrites(throttle: Scheduler, clock: Clock, lastApplied: () => number): Scheduler {
  let applied = lastApplied();
  let busyUntil = -Infinity;
  const restMsAfter = (since: number): number => {
    const now = clock.monotonicNow();
    if (lastApplied() !== applied) [applied, busyUntil] = [lastApplied(), now + BUSY_MS];
    if (now >= busyUntil || now - since < MIN_STEP_MS) return 0;
    return since + STEP_EVERY_MS * (throttle.share ?? 1) - now;
  };
  return {
    get share(): number {
      return throttle.share ?? 1;
    },
    defer(run: () => void): void {
      const since = clock.monotonicNow();
      throttle.defer(() => {
        const restMs = restMsAfter(since);
        if (restMs > 0) clock.schedule(restMs, run);
        else run();
      });
    },
  };
}
