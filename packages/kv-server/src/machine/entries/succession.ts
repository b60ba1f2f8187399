/**
 * Succession: the first entry of a cluster that `restore` or `recover` created from another cluster's data.
 * The old cluster, or an earlier successor, may have issued numbers that this data does not contain, and
 * reusing them would break fencing. Revisions, lease ids and session ids therefore continue above a floor
 * that grows with the time of day, faster than a cluster uses numbers on average, so that none has reached it.
 */

/** Numbers below this have 14 digits, which is as many as Lua's JSON encoder writes. */
export const SHORT_LIMIT = 1e14;
/** 1 January 2025. From then on, the floor stays below {@link SHORT_LIMIT} until September 2056. */
const EPOCH_MS = 1_735_689_600_000;
const NUMBERS_PER_MS = 100;

/** The gap above the highest known number that a successor leaves if the clock is behind that number. */
export const BLIND_MARGIN = 1_000_000_000;

/** The warning of `restore` and `recover` where numbers go on above the clock. */
export const AHEAD_OF_CLOCK: string =
  'revisions go on ahead of the clock, because the clock of this machine is behind, the store has used more than 100,000 revisions a second, or revisions were skipped. ' +
  'Until the clock has caught up, another restore or recovery of these data may repeat revisions and fencing tokens';

/** The first byte of the entry; one or two floats of 8 bytes follow, little-endian. Servers alone write it. */
const SUCCESSION_OPERATION = 0xf5;
const COMMITTED_AT = 9;
const ENTRY_BYTES = 17;

export interface Succession {
  readonly floor: number;
  /**
   * The revision up to which the log is known to have been committed; null if all of it is. Later entries may be those of a leader
   * that was cut off, whose revisions the majority gave to other changes.
   */
  readonly committed: number | null;
}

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

export function encodeSuccession(floor: number, committed: number | null = null): Uint8Array {
  if (!Number.isSafeInteger(floor) || floor < 0) throw new RangeError(`${floor} is no floor for revisions`);
  const entry = Buffer.alloc(committed === null ? COMMITTED_AT : ENTRY_BYTES, SUCCESSION_OPERATION);
  entry.writeDoubleLE(floor, 1);
  if (committed !== null) entry.writeDoubleLE(committed, COMMITTED_AT);
  return entry;
}

/** The succession in an entry; null if it is another kind of entry. */
export function successionIn(entry: Uint8Array): Succession | null {
  const { buffer, byteOffset, length } = entry;
  if (entry[0] !== SUCCESSION_OPERATION || (length !== COMMITTED_AT && length !== ENTRY_BYTES)) return null;
  const view = new DataView(buffer, byteOffset, length);
  const committed = length === ENTRY_BYTES ? view.getFloat64(COMMITTED_AT, true) : null;
  return { floor: view.getFloat64(1, true), committed };
}
