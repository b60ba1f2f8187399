import type { KeyValueStore } from './key-value-store.ts';

/**
 * Renumbers the revisions that are above `kept` and at most `last`, so that they come after the store's current
 * revision, in the same order. Keys keep their values, versions and leases. If a client then compares such a key with a
 * revision from the old cluster, the comparison fails, instead of matching a change that the client never saw. Takes
 * time in proportion to the number of keys.
 */
export function renumber(store: KeyValueStore, kept: number, last: number): void {
  if (last <= kept) return;
  const offset = store.revision - kept;
  const moved = (revision: number): number => (revision > kept ? revision + offset : revision);
  const items = [];
  for (const number of store.keys.numbers()) {
    const item = store.itemAt(store.keys.locationOf(number));
    if (item.version > 0 && item.modRevision > kept) items.push(item);
  }
  // Sort the keys, because changes must be added to the journal in the order of their revisions.
  for (const item of items.sort((a, b) => a.modRevision - b.modRevision))
    store.rewrite({
      ...item,
      createRevision: moved(item.createRevision),
      modRevision: moved(item.modRevision),
    });
  store.skipTo(moved(last));
}
