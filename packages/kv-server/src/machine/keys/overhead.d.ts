/** The header of a record, and the key's slots in the index and in the order. */
export declare const KEY_OVERHEAD_BYTES = 92;
/** A lease, its set of keys, its deadline, and the copy that a snapshot makes. */
export declare const LEASE_OVERHEAD_BYTES = 768;
/** A lease keeps a second copy of each of its keys, as a string in a set. */
export declare function leasedKeyOverhead(keyLength: number): number;
/** The overhead of a key that has `lease`; 0 means no lease. */
export declare function keyOverhead(keyLength: number, lease: number): number;
//# sourceMappingURL=overhead.d.ts.map