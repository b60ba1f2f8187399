/*
 * A restored or recovered cluster must not reuse numbers that its predecessor, or an earlier restore of the same data,
 * has issued. The data may not contain all of those numbers. The new cluster's numbers therefore continue above a lower
 * bound, called the floor, that is derived from the wall clock. The floor grows faster than a cluster uses up numbers
 * on average.
 */

/** Numbers below this limit have at most 14 digits, which is the precision of Lua's JSON encoder. */
export const SHORT_LIMIT = 1e14;
/** 1 January 2025. From then on, the floor stays below {@link SHORT_LIMIT} until September 2056. */
const EPOCH_MS = 1_735_689_600_000;
const NUMBERS_PER_MS = 100;

/** If the floor from the clock is not above the highest known number, a new cluster skips this many numbers instead. */
export const BLIND_MARGIN = 1_000_000_000;

/**
 * Returns the floor for a wall-clock time, given in milliseconds since 1970. `highest` is the highest number in the
 * data. Earlier releases used the time in microseconds as the floor. Data with such large numbers stay on that scale,
 * because the newer scale would never catch up with them. The time in microseconds stays below 2^52 until the year
 * 2112.
 */
export function floorAt(wallMs: number, highest: number): number {
  const [epochMs, perMs] = highest < SHORT_LIMIT ? [EPOCH_MS, NUMBERS_PER_MS] : [0, 1_000];
  return Math.max(0, Math.floor(wallMs) - epochMs) * perMs;
}

/** The floor to use for data whose highest number is `highest`. */
export function floorAbove(highest: number, wanted: number): number {
  return wanted > highest ? wanted : highest + BLIND_MARGIN;
}
