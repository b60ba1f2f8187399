import { floorAt, SHORT_LIMIT } from '@seaworthy/replica/internal';

const DAY_MS = 86_400_000;
/** Restored data is seldom older than this. A clock that is set to a later year makes the data look older than this. */
const MAX_AGE_DAYS = 90;

/** Whether the clock's time alone would give revisions more than 14 digits. */
export function isClockPastLimit(nowMs: number): boolean {
  return floorAt(nowMs, 0) >= SHORT_LIMIT;
}

/**
 * The warning that `restore` and `recover` print if the clock seems far ahead of data written at `writtenAtMs`. Null if
 * no warning is needed.
 */
export function clockAheadWarning(nowMs: number, writtenAtMs: number): string | null {
  const days = Math.floor((nowMs - writtenAtMs) / DAY_MS);
  const isPastLimit = isClockPastLimit(nowMs);
  if (days <= MAX_AGE_DAYS && !isPastLimit) return null;
  const evidence = isPastLimit
    ? 'which gives revisions more than 14 digits, too many for clients written in Lua'
    : `${days} days after the data was written`;
  return (
    `the clock of this machine shows ${new Date(nowMs).toISOString()}, ${evidence}. ` +
    'New revisions follow from the clock and never go back. If the clock is wrong, correct it first, and do not start a node on data that was created with the wrong time'
  );
}
