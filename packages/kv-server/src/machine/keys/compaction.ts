import { rulesAt } from '../level-rules.ts';
import type { KeyValueStore } from './key-value-store.ts';

/**
 * The changes of the compacted revision itself are kept only if the keys and values that they replaced take at most
 * this many bytes. Without this limit, compacting at a revision that deleted all keys would keep the whole former
 * contents of the store in memory.
 */
const MAX_KEPT_BYTES = 16 * 1_048_576;

/** Makes `revision` the oldest that can be read. */
export function compactAt(level: number, store: KeyValueStore, revision: number): void {
  const { keepsCompactedRevision, dropsLargeCompactedRevision } = rulesAt(level);
  if (!keepsCompactedRevision) return store.forgetBefore(revision);
  store.compact(revision);
  if (dropsLargeCompactedRevision && replacedBytes(store, revision) > MAX_KEPT_BYTES)
    store.forgetBefore(revision);
}

function replacedBytes({ journal }: KeyValueStore, revision: number): number {
  let bytes = 0;
  for (let at = journal.horizon; at < journal.end && journal.revisionAt(at) === revision; at++)
    bytes += journal.bytesAt(at);
  return bytes;
}
