import { keyToString } from '../bytes.js';
/** A user's effective rights. Every replica checks every write, so a check is a binary search. */
export class Rights {
    /** Whether everything is allowed. */
    isRoot;
    /** In order, and with a gap between any two. */
    #intervals;
    constructor(isRoot, permissions) {
        this.isRoot = isRoot;
        const of = (right) => merge(permissions.filter((permission) => permission[right]).map(({ range }) => intervalOf(range)));
        this.#intervals = { read: of('read'), write: of('write') };
    }
    /** Whether the right holds for every key of the range, those included that do not exist. */
    has(right, range) {
        if (range.end === null)
            return this.hasKey(right, range.key);
        if (this.isRoot)
            return true;
        const { from, to } = intervalOf(range);
        const allowed = lastFrom(this.#intervals[right], from);
        return allowed !== undefined && !endsBefore(allowed, to);
    }
    /** {@link has} for a single key. */
    hasKey(right, key) {
        if (this.isRoot)
            return true;
        const allowed = lastFrom(this.#intervals[right], key);
        return allowed !== undefined && (allowed.to === null || !isAtMost(allowed.to, key));
    }
}
function intervalOf({ key, end }) {
    const from = keyToString(key);
    // The next key behind a single one is the same with a zero byte at its end.
    if (end === null)
        return { from, to: `${from}\0` };
    return { from, to: end.length === 0 ? null : keyToString(end) };
}
function endsBefore({ to }, end) {
    return to !== null && (end === null || to < end);
}
/** To make a string of the key would cost half as much as the put itself. */
function isAtMost(bound, key) {
    if (typeof key === 'string')
        return bound <= key;
    const common = Math.min(bound.length, key.length);
    for (let at = 0; at < common; at++) {
        const difference = bound.charCodeAt(at) - key[at];
        if (difference !== 0)
            return difference < 0;
    }
    return bound.length <= key.length;
}
/** The last interval that begins at or before `key`. */
function lastFrom(intervals, key) {
    let low = 0;
    let high = intervals.length;
    while (low < high) {
        const middle = (low + high) >>> 1;
        if (isAtMost(intervals[middle].from, key))
            low = middle + 1;
        else
            high = middle;
    }
    return low === 0 ? undefined : intervals[low - 1];
}
/**
 * Merges adjacent and overlapping intervals, as a range may span several permissions. Drops empty intervals.
 */
function merge(intervals) {
    const merged = [];
    const filled = intervals.filter(({ from, to }) => to === null || from < to);
    for (const next of filled.sort((a, b) => (a.from < b.from ? -1 : a.from > b.from ? 1 : 0))) {
        const last = merged.at(-1);
        if (last === undefined || (last.to !== null && last.to < next.from))
            merged.push(next);
        else if (endsBefore(last, next.to))
            merged[merged.length - 1] = { from: last.from, to: next.to };
    }
    return merged;
}
//# sourceMappingURL=rights.js.map