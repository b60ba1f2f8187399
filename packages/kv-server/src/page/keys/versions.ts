import type { Item, Reader } from './store.ts';

/**
 * Finds the revision of the version that followed `item`, by binary search. Returns null if that version is `newest`,
 * or if the key was deleted.
 */
export async function revisionAfter(
  reader: Pick<Reader, 'key'>,
  item: Item,
  newest: Item | null,
): Promise<number | null> {
  if (newest?.createRevision !== item.createRevision) return null;
  let [low, next] = [item.modRevision, newest];
  while (next.version > item.version + 1) {
    const revision = Math.ceil((low + next.modRevision) / 2);
    const found = await reader.key(item.key, { revision, keysOnly: true });
    if (found === null || found.version === item.version) low = revision;
    else next = found;
  }
  return next === newest ? null : next.modRevision;
}
