import type { KeyValueStore } from './keys/key-value-store.ts';
import { keysOf, type Leases } from './leases/leases.ts';

/** Ends the leases that have expired at log time `now`. Each lease's keys are deleted at a separate revision. */
export function endLeases(
  leases: Leases,
  store: KeyValueStore,
  now: number,
  level: number,
  onStep?: (cause: 'expiry') => void,
): void {
  for (const lease of leases.advance(now, level)) {
    leases.remove(lease);
    store.begin();
    for (const key of keysOf(lease)) store.delete(key);
    store.commit();
    onStep?.('expiry');
  }
}
