/**
 * Succession: the first entry of a cluster that `restore` or `recover` made of the data of another one. The old cluster may have given
 * out numbers that these data do not know of, and so may an earlier successor. Revisions, lease ids and session ids therefore go on
 * above a floor: the time of day in microseconds. No cluster uses a million numbers a second, so none of them has reached it.
 */

/** How far above the highest known number a successor goes on where the clock is behind that number. */
export const BLIND_MARGIN = 1_000_000_000;

/** The warning of `restore` and `recover` where numbers go on above the clock. */
export const AHEAD_OF_CLOCK: string =
  'revisions go on above the time of day in microseconds, because the clock of this machine is behind the data, or revisions were skipped. ' +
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

/** The floor for a time of day, in milliseconds since 1970. It stays below 2^52 until the year 2112. */
export function floorAt(wallMs: number): number {
  return Math.max(0, Math.floor(wallMs)) * 1_000;
}

/** Where numbers go on in data whose highest number is `highest`. */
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
