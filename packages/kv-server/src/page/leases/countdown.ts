/** A node measures time left from its newest log entry, so it may overstate it by this much. */
const STALE_MS = 2_200;

/**
 * When a lease ends on the browser's monotonic clock, from the time left that the server has just given. Keeps the
 * `known` end where the difference may be only the server's imprecision, so that a countdown does not jump back.
 */
export function endOf(leftMs: number, now: number, known: number | undefined): number {
  const end = now + leftMs;
  const isSame = known !== undefined && end > known && end - known < STALE_MS && known - now > 2 * STALE_MS;
  return isSame ? known : end;
}
