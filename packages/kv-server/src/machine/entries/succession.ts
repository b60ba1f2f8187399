/**
 * A succession is the first entry of a cluster that `restore` or `recover` created from another cluster's data. The old
 * cluster, or an earlier successor, may have issued revisions and ids that this data does not contain. Reusing those
 * numbers would break fencing. Revisions, lease ids and session ids therefore continue above a lower bound, called the
 * floor. See `floorAt` in `@seaworthy/replica`.
 */

/** The warning that `restore` and `recover` give when the new revisions are ahead of the clock. */
export const AHEAD_OF_CLOCK: string =
  'revisions go on ahead of the clock, because the clock of this machine is behind, the store has used more than 100,000 revisions a second, or revisions were skipped. ' +
  'Until the clock has caught up, another restore or recovery of these data may repeat revisions and fencing tokens';

/** The first byte of the entry. One or two little-endian floats of 8 bytes follow. Only servers write this entry. */
const SUCCESSION_OPERATION = 0xf5;
const COMMITTED_AT = 9;
const ENTRY_BYTES = 17;

export interface Succession {
  readonly floor: number;
  /**
   * The revision up to which the log is known to be committed, or null if the whole log is committed. Later entries may
   * come from a leader that was cut off, and the majority may have given their revisions to other changes.
   */
  readonly committed: number | null;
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
