import { ItemList, } from '@seaworthy/client/wire';
/** Later than every revision. */
const NOW = Number.MAX_VALUE;
/** An item's size in an answer besides its key and value. */
const ITEM_BYTES = 32;
export function itemBytes({ key, value }) {
    return ITEM_BYTES + key.length + value.length;
}
/**
 * The numbers of the keys in a range that exist at `revision` or at any time after it, in order. All replicas know these keys, though
 * they forget those that were deleted earlier at different times. A single key is given even if it was.
 */
function numbersIn({ keys }, { key, end }, revision, reverse = false) {
    if (end === null) {
        const number = keys.find(keys.hashOf(key), key);
        return number === undefined ? [] : [number];
    }
    const to = end.length === 0 ? null : end;
    return reverse ? keys.order.descending(key, to, revision) : keys.order.ascending(key, to, revision);
}
/** The keys of a range that exist now, with their records. */
export function locationsIn(store, range) {
    if (range.end !== null)
        return walk(store, range);
    // A generator would cost a single key more than finding it.
    const number = store.keys.find(store.keys.hashOf(range.key), range.key);
    const location = number === undefined ? null : store.locationAt(number, Infinity);
    return location === null ? [] : [location];
}
function* walk(store, range) {
    for (const number of numbersIn(store, range, NOW))
        yield store.keys.locationOf(number);
}
/** Memory that is taken for a page at first. */
const PAGE_BYTES = 16_384;
/** Reads a range as far as the budget allows; where there is more, the outcome says where to go on. */
export function readRange(store, { range, limit, revision, reverse, want }, budget) {
    const at = revision === 0 ? NOW : revision;
    const most = limit === 0 ? Infinity : limit;
    const items = new ItemList(range.end === null ? undefined : PAGE_BYTES);
    let count = 0;
    // Where it is read in reverse, the next page ends before the last key that was looked at.
    let last = null;
    /** The same, with the keys that do not count against `budget.keys`. */
    let seen = null;
    const pageUpTo = (next) => {
        budget.bytes -= items.bytes;
        return { did: 'get', items, count, next: next === null ? null : store.keyAt(next) };
    };
    for (const number of numbersIn(store, range, at, reverse)) {
        const newest = store.keys.locationOf(number);
        if (at !== NOW && budget.versions <= 0 && seen !== null)
            return pageUpTo(reverse ? seen : newest);
        seen = newest;
        const location = store.locationAt(number, at, budget);
        if (location === null && budget.isReplicated === true)
            continue;
        const hasEnough = count >= most || budget.bytes <= items.bytes;
        const isFull = budget.keys <= 0 || (location !== null && hasEnough);
        if (isFull && last !== null)
            return pageUpTo(reverse ? last : newest);
        budget.keys--;
        last = newest;
        if (location === null)
            continue;
        count++;
        if (want !== 'count')
            store.addTo(items, location, want === 'values');
    }
    return pageUpTo(null);
}
//# sourceMappingURL=ranges.js.map