import type { Transaction } from '@seaworthy/client/wire';
import type { KeyValueStore } from '../keys/key-value-store.ts';
import type { Leases } from '../leases/leases.ts';
interface State {
    readonly store: KeyValueStore;
    readonly leasedKeys: Leases;
}
/** About how many keys and leases a transaction would go through now, at most. */
export declare function scanCostOf(transaction: Transaction, state: State): number;
export declare function isEmpty({ if: comparisons, then, else: otherwise }: Transaction): boolean;
export {};
//# sourceMappingURL=scan-cost.d.ts.map