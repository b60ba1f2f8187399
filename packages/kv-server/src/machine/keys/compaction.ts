import { SUCCESSION_LEVEL } from '../entries/level.ts';
import type { KeyValueStore } from './key-value-store.ts';

/**
 * From this feature level on, the changes of the compacted revision itself are kept only if the keys and values that
 * they replaced take at most `MAX_KEPT_BYTES`. Without this limit, compacting at a revision that deleted all keys would
 * keep the whole former contents of the store in memory.
 */
const SMALL_REVISION_LEVEL = 6;
const MAX_KEPT_BYTES = 16 * 1_048_576;

/**
 * Makes `revision` the oldest that can be read. Below feature level 5, the changes of `revision` itself are dropped
 * too, because older releases drop them and all replicas must agree.
 */
export function compactAt(level: number, store: KeyValueStore, revision: number): void {
  if (level >= SUCCESSION_LEVEL) store.compact(revision);
  if (
    level < SUCCESSION_LEVEL ||
    (level >= SMALL_REVISION_LEVEL && replacedBytes(store, revision) > MAX_KEPT_BYTES)
  )
    store.forgetBefore(revision);
}

function replacedBytes({ journal }: KeyValueStore, revision: number): number {
  let bytes = 0;
  for (let at = journal.horizon; at < journal.end && journal.revisionAt(at) === revision; at++)
    bytes += journal.bytesAt(at);
  return bytes;
}
