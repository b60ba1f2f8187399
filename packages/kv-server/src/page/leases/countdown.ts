/** A node measures a lease's remaining time from its newest log entry, so it may overstate that time by this much. */
const STALE_MS = 2_200;

/**
 * Computes when a lease ends on the browser's monotonic clock, from the remaining time that the server has just
 * reported. If the difference from the `known` end may be due only to the server's imprecision, the known end is kept,
 * so that a countdown does not jump back.
 */
export function endOf(leftMs: number, now: number, known: number | undefined): number {
  const end = now + leftMs;
  const isSame = known !== undefined && end > known && end - known < STALE_MS && known - now > 2 * STALE_MS;
  return isSame ? known : end;
}
