import type { HashSecret } from './key-hash.ts';
import { type KeyNumber } from './key-index.ts';
import { KeyOrder } from './key-order.ts';
import type { RecordLocation, RecordPages } from './record-pages.ts';
/** Locates each key's newest record: by hash for single keys, and through a lazily built order for ranges. */
export declare class KeyDirectory {
    #private;
    constructor(secret: HashSecret, records: RecordPages);
    /** The number of keys, with the deleted ones that are still known. */
    get size(): number;
    get heldBytes(): number;
    hashOf(key: Uint8Array, length?: number): number;
    /** The number of a key, which is stable until the key is removed. */
    find(hash: number, key: Uint8Array, length?: number): KeyNumber | undefined;
    /** The numbers of all keys, in no particular order. */
    numbers(): Iterable<KeyNumber>;
    locationOf(number: KeyNumber): RecordLocation;
    /** `togglesExistence`: whether one of the two records says that the key was deleted. */
    move(number: KeyNumber, to: RecordLocation, togglesExistence?: boolean): void;
    add(hash: number, location: RecordLocation): KeyNumber;
    /** Whether the order is being built. Until it is done, only the most recently added key may be removed. */
    get isOrdering(): boolean;
    remove(hash: number, number: KeyNumber): void;
    get isInOrder(): boolean;
    /** All keys in their order. Where that was not prepared, this takes time in proportion to their number. */
    get order(): KeyOrder;
    /** Does a piece of the work of putting all keys in order for the first time. Returns whether it is done. */
    prepareOrder(): boolean;
    /** Discards the order, so that it is built again. */
    dropOrder(): void;
}
//# sourceMappingURL=key-directory.d.ts.map