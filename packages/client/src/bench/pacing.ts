/** When operations are meant to begin. Times are in milliseconds on the load's clock. */
export interface Pacing {
  /** When the next operation is meant to begin. If it is already due, the result is not later than `now`. */
  next(now: number): number;
  /** Called when the next operation has begun. */
  taken(): void;
  /** How many operations should have begun before `now`, but have not. */
  backlog(now: number): number;
}

/** Closed loop: an operation begins as soon as one has ended. */
export const closedLoop: Pacing = {
  next: (now) => now,
  taken: () => undefined,
  backlog: () => 0,
};

/**
 * Open loop: `rate` operations per second are scheduled at even intervals, regardless of earlier operations. Latencies
 * are measured from the scheduled times, so they include any wait behind a stall. This avoids coordinated omission.
 */
export function openLoop(rate: number, startedAt: number): Pacing {
  const distanceMs = 1000 / rate;
  let begun = 0;
  return {
    next: () => startedAt + begun * distanceMs,
    taken: () => {
      begun++;
    },
    backlog: (now) => Math.max(0, Math.ceil((now - startedAt) / distanceMs) - begun),
  };
}
