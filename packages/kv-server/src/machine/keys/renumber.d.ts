import type { KeyValueStore } from './key-value-store.ts';
/**
 * Moves the revisions above `kept`, up to `last`, behind the store's current one, in their order. Keys keep their values, versions
 * and leases. A client that compares such a key with a revision from the old cluster then fails, instead of matching a change that
 * it never saw. Takes time in proportion to the number of keys.
 */
export declare function renumber(store: KeyValueStore, kept: number, last: number): void;
//# sourceMappingURL=renumber.d.ts.map