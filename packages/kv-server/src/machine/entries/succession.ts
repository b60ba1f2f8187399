/**
 * Succession: the first entry of a cluster that `restore` or `recover` made of the data of another one. The old cluster may have given
 * out numbers that these data do not know of, and so may an earlier successor. Revisions, lease ids and session ids therefore go on
 * above a floor: the time of day in microseconds. No cluster uses a million numbers a second, so none of them has reached it.
 */

/** The feature level that knows the entry. The entry raises the level to it, as the cluster has a single member then. */
export const SUCCESSION_LEVEL = 5;

/** How far above the highest known number a successor goes on where the clock is behind that number. */
export const BLIND_MARGIN = 1_000_000_000;

/** The first byte of the entry; the floor follows as a float of 8 bytes, little-endian. Servers alone write it. */
const SUCCESSION_OPERATION = 0xf5;
const ENTRY_BYTES = 9;

/** The floor for a time of day, in milliseconds since 1970. It stays below 2^52 until the year 2112. */
export function floorAt(wallMs: number): number {
  return Math.max(0, Math.floor(wallMs)) * 1_000;
}

/** Where numbers go on in data whose highest number is `highest`. */
export function floorAbove(highest: number, wanted: number): number {
  return wanted > highest ? wanted : highest + BLIND_MARGIN;
}

export function encodeSuccession(floor: number): Uint8Array {
  if (!Number.isSafeInteger(floor) || floor < 0) throw new RangeError(`${floor} is no floor for revisions`);
  const entry = Buffer.alloc(ENTRY_BYTES, SUCCESSION_OPERATION);
  entry.writeDoubleLE(floor, 1);
  return entry;
}

/** The floor in an entry; null if it is another kind of entry. */
export function successionIn(entry: Uint8Array): number | null {
  if (entry[0] !== SUCCESSION_OPERATION || entry.length !== ENTRY_BYTES) return null;
  return new DataView(entry.buffer, entry.byteOffset, ENTRY_BYTES).getFloat64(1, true);
}
