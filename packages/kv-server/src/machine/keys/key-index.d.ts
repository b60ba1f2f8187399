import { type HashSecret } from './key-hash.ts';
/** Whether the key of the record at `location` is the first `length` bytes of `key`. */
export type IsKeyAt = (location: number, key: Uint8Array, length: number) => boolean;
/** The id of a key, stable while the key is indexed, even if its record moves. */
export type KeyNumber = number;
/**
 * Maps keys to record locations, in hash tables with linear probing. A `Map` would need a string per key, all
 * of which the garbage collector traces during its pauses; these tables are a few typed arrays.
 */
export declare class KeyIndex {
    #private;
    constructor(secret: HashSecret, isKeyAt: IsKeyAt);
    /** Number of keys. */
    get size(): number;
    /** Bytes of memory that the tables take. */
    get heldBytes(): number;
    /** The numbers of the keys present when iteration starts. No key may be removed until it ends. */
    all(): Generator<KeyNumber, void, undefined>;
    /** The hash of the first `length` bytes of `key`, which the other methods take. */
    hashOf(key: Uint8Array, length?: number): number;
    find(hash: number, key: Uint8Array, length?: number): KeyNumber | undefined;
    /** Where the key of this number is. */
    locationOf(number: KeyNumber): number;
    /** Adds a key that is not there. */
    add(hash: number, location: number): KeyNumber;
    /** The key of this number is at `to` from now on. */
    move(number: KeyNumber, to: number): void;
    /** Removes a key. Another one may have its number then. */
    remove(hash: number, number: KeyNumber): void;
}
//# sourceMappingURL=key-index.d.ts.map