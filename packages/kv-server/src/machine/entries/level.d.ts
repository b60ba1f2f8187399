/**
 * The newest feature level, comparable to etcd's cluster version. A cluster runs at the highest level that
 * all members support, and uses a level's operations, settings and snapshot sections only from then on. Level
 * 1: single keys. 2: order, history, transactions, watches and leases. 3: users and their rights. 4: single
 * grants, logins, bounded lists of leases. 5: succession, watches from the compacted revision, expired logins
 * that still renew leases, overhead in the quota, a limit for answers.
 */
export declare const NEWEST_LEVEL = 5;
/** The level that knows a succession. Its entry raises the level to this, as the cluster has a single member then. */
export declare const SUCCESSION_LEVEL = 5;
/** The level from which `apply` enforces the limits of `transactions/limits.ts`. */
export declare const WORK_LIMITS_LEVEL = 5;
export declare function encodeLevel(level: number): Uint8Array;
/** The level in an entry; null if it is another kind of entry. */
export declare function levelIn(entry: Uint8Array): number | null;
/** An entry that this release does not understand. Skipping it would make this replica diverge. */
export declare class UnreadableEntryError extends Error {
    readonly name = "UnreadableEntryError";
    readonly code = "unreadable_entry";
    readonly retryable = false;
    constructor(index: number, why: string);
}
//# sourceMappingURL=level.d.ts.map