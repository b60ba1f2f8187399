import { keysOf } from './leases/leases.js';
/** Ends the leases that are over at log time `now`, each with its keys at a revision of its own. */
export function endLeases(leases, store, now, level) {
    for (const lease of leases.advance(now, level)) {
        store.begin();
        for (const key of keysOf(lease))
            store.delete(key);
        store.commit();
        leases.remove(lease);
    }
}
//# sourceMappingURL=end-leases.js.map