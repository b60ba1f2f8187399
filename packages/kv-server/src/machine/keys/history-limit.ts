import { INITIAL_HISTORY, type Settings } from '../entries/settings.ts';
import type { KeyValueStore } from './key-value-store.ts';

/* All replicas must compact at the same points, so these numbers never change within a feature level. */

/** The history borrows only half of the free memory, because compacted records are not freed until later writes. */
const BORROWED_SHARE = 0.5;
/**
 * The most memory that the history may borrow. Snapshots contain the history, so a longer history would slow down every
 * restart.
 */
const MAX_BORROWED_BYTES = 512 * 1_048_576;

/**
 * Compacts the history to its configured size, plus the free memory that it may borrow. That borrowed share shrinks
 * as the store fills.
 */
export function limitHistory(store: KeyValueStore, settings: Settings): void {
  const { historyBytes = INITIAL_HISTORY.historyBytes, historyPoolBytes = 0 } = settings;
  const free = Math.max(0, historyPoolBytes - store.bytesWithOverhead);
  store.limitHistory(historyBytes, Math.min(MAX_BORROWED_BYTES, free * BORROWED_SHARE));
}

/** The age at which history is compacted. */
export function historyMsOf({ historyMs = INITIAL_HISTORY.historyMs }: Settings): number {
  return historyMs;
}
