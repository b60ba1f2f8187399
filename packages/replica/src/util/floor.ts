/*
 * A restored or recovered cluster must not reuse numbers that its predecessor, or an earlier restore of it, has issued.
 * Its data may not contain all of those numbers. So its numbers continue above a floor that is derived from the wall
 * clock, and that grows faster than a cluster uses numbers on average.
 */

/** Numbers below this have 14 digits, which is as many as Lua's JSON encoder writes. */
export const SHORT_LIMIT = 1e14;
/** 1 January 2025. From then on, the floor stays below {@link SHORT_LIMIT} until September 2056. */
const EPOCH_MS = 1_735_689_600_000;
const NUMBERS_PER_MS = 100;

/** The gap above the highest known number that a successor leaves if the clock is behind that number. */
export const BLIND_MARGIN = 1_000_000_000;

/**
 * The floor at a time of day, in milliseconds since 1970, for data whose numbers reach `highest`. Earlier releases
 * used the time in microseconds. Data with such long numbers stays on that scale, as the other would never catch up
 * with it. Microseconds stay below 2^52 until the year 2112.
 */
export function floorAt(wallMs: number, highest: number): number {
  const [epochMs, perMs] = highest < SHORT_LIMIT ? [EPOCH_MS, NUMBERS_PER_MS] : [0, 1_000];
  return Math.max(0, Math.floor(wallMs) - epochMs) * perMs;
}

/** The floor to use for data whose highest number is `highest`. */
export function floorAbove(highest: number, wanted: number): number {
  return wanted > highest ? wanted : highest + BLIND_MARGIN;
}
