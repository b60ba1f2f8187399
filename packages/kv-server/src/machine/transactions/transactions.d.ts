import type { Transaction, WrittenOutcome } from '@seaworthy/client/wire';
import { type Leases } from '../leases/leases.ts';
import type { KeyValueStore } from '../keys/key-value-store.ts';
import { Refused } from '../refused.ts';
/** Keys that a transaction may look at, and those that it may delete. */
export declare const MAX_KEYS = 10000;
export declare const MAX_KEYS_OF_LEASE = 10000;
/** The replicated settings and feature level. */
interface Rules {
    readonly settings: {
        readonly valueBytes: number;
    };
    readonly level: number;
}
export interface TransactionResult {
    readonly succeeded: boolean;
    readonly outcomes: readonly WrittenOutcome[];
}
/** Carries out transactions: all of each at one revision, or nothing. */
export declare class Transactions {
    #private;
    constructor(store: KeyValueStore, leases: Leases);
    /** Runs a transaction. If an action fails, rolls everything back and throws {@link Refused}. */
    run(transaction: Transaction, now: number | null, { settings, level }: Rules): TransactionResult;
    /** Runs a read-only transaction, as far as the budget allows. */
    read(transaction: Transaction, now: number): TransactionResult;
}
export declare function lastVersion(): Refused;
export declare function compacted(revision: number, since: number): Refused;
export declare function quotaExceeded({ quotaBytes, quotaCountsOverhead }: KeyValueStore): Refused;
export {};
//# sourceMappingURL=transactions.d.ts.map