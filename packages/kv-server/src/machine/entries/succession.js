/**
 * Succession: the first entry of a cluster that `restore` or `recover` created from another cluster's data.
 * The old cluster, or an earlier successor, may have issued numbers that this data does not contain, and
 * reusing them would break fencing. Revisions, lease ids and session ids therefore continue above a floor:
 * the wall-clock time in microseconds. No cluster uses a million numbers a second, so none has reached it.
 */
/** The gap above the highest known number that a successor leaves if the clock is behind that number. */
export const BLIND_MARGIN = 1_000_000_000;
/** The warning of `restore` and `recover` where numbers go on above the clock. */
export const AHEAD_OF_CLOCK = 'revisions go on above the time of day in microseconds, because the clock of this machine is behind the data, or revisions were skipped. ' +
    'Until the clock has caught up, another restore or recovery of these data may repeat revisions and fencing tokens';
/** The first byte of the entry; one or two floats of 8 bytes follow, little-endian. Servers alone write it. */
const SUCCESSION_OPERATION = 0xf5;
const COMMITTED_AT = 9;
const ENTRY_BYTES = 17;
/** The floor for a time of day, in milliseconds since 1970. It stays below 2^52 until the year 2112. */
export function floorAt(wallMs) {
    return Math.max(0, Math.floor(wallMs)) * 1_000;
}
/** The floor to use for data whose highest number is `highest`. */
export function floorAbove(highest, wanted) {
    return wanted > highest ? wanted : highest + BLIND_MARGIN;
}
export function encodeSuccession(floor, committed = null) {
    if (!Number.isSafeInteger(floor) || floor < 0)
        throw new RangeError(`${floor} is no floor for revisions`);
    const entry = Buffer.alloc(committed === null ? COMMITTED_AT : ENTRY_BYTES, SUCCESSION_OPERATION);
    entry.writeDoubleLE(floor, 1);
    if (committed !== null)
        entry.writeDoubleLE(committed, COMMITTED_AT);
    return entry;
}
/** The succession in an entry; null if it is another kind of entry. */
export function successionIn(entry) {
    const { buffer, byteOffset, length } = entry;
    if (entry[0] !== SUCCESSION_OPERATION || (length !== COMMITTED_AT && length !== ENTRY_BYTES))
        return null;
    const view = new DataView(buffer, byteOffset, length);
    const committed = length === ENTRY_BYTES ? view.getFloat64(COMMITTED_AT, true) : null;
    return { floor: view.getFloat64(1, true), committed };
}
//# sourceMappingURL=succession.js.map