import type { KeyNumber } from './key-index.ts';
/** How keys are told apart; below 0, the first comes before the second. */
export interface KeyComparer {
    readonly compare: (a: KeyNumber, b: KeyNumber) => number;
    readonly compareTo: (number: KeyNumber, key: Uint8Array) => number;
    /** The revision that deleted the key; Infinity if it exists. */
    readonly deletedAt: (number: KeyNumber) => number;
}
/**
 * The sorted index: all key numbers in key order, as a list of blocks. It is built on the first range
 * request, so that workloads of single keys do not pay for it. Deleted keys stay as tombstones while history
 * needs them. A scan skips whole blocks of tombstones, so that a queue does not get slower to read with the
 * keys that have passed through it.
 */
export declare class KeyOrder {
    #private;
    private constructor();
    /**
     * Sorts all keys incrementally, yielding after each piece. Keys added meanwhile must be in `late`; none may
     * be removed.
     */
    static of(numbers: Float64Array, late: KeyNumber[], comparer: KeyComparer): Generator<void, KeyOrder, undefined>;
    get heldBytes(): number;
    add(number: KeyNumber): void;
    /** A key that is there was deleted, or exists again. */
    refresh(number: KeyNumber): void;
    /** Takes out a key that is there, and can still be compared with others. */
    remove(number: KeyNumber): void;
    /** The numbers of all keys from `from` on, and before `to`, if that is not null; without those deleted at or before `revision`. */
    ascending(from: Uint8Array, to: Uint8Array | null, revision: number): Generator<KeyNumber, void, undefined>;
    /** The same, the last one first. */
    descending(from: Uint8Array, to: Uint8Array | null, revision: number): Generator<KeyNumber, void, undefined>;
    /** How many keys a range has, deleted ones included, up to `most`. */
    count(from: Uint8Array, to: Uint8Array | null, most: number): number;
}
//# sourceMappingURL=key-order.d.ts.map