import type { KeyValueStore } from './keys/key-value-store.ts';
import { keysOf, type Leases } from './leases/leases.ts';

/** Ends the leases that are over at log time `now`, each with its keys at a revision of its own. */
export function endLeases(leases: Leases, store: KeyValueStore, now: number, level: number): void {
  for (const lease of leases.advance(now, level)) {
    leases.remove(lease);
    store.begin();
    for (const key of keysOf(lease)) store.delete(key);
    store.commit();
  }
}
