import type { KeyValueStore } from './keys/key-value-store.ts';
import { type Leases } from './leases/leases.ts';
/** Ends the leases that are over at log time `now`, each with its keys at a revision of its own. */
export declare function endLeases(leases: Leases, store: KeyValueStore, now: number, level: number): void;
//# sourceMappingURL=end-leases.d.ts.map