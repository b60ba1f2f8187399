/**
 * Delta debugging (Zeller and Hildebrandt, 2002). It first tries to remove all items, then large groups of items, and
 * then smaller groups, down to single items. A removal is kept if `stillFails` returns true for the remaining items.
 * Returns the last list for which it did so.
 */
export async function leaveOut<Item>(
  items: readonly Item[],
  stillFails: (rest: readonly Item[]) => Promise<boolean>,
  isExhausted: () => boolean,
): Promise<readonly Item[]> {
  if (await stillFails([])) return [];
  let kept = items;
  for (let size = Math.ceil(kept.length / 2); size >= 1; size = Math.floor(size / 2)) {
    for (let from = 0; from < kept.length && !isExhausted();) {
      const rest = kept.filter((_, position) => position < from || position >= from + size);
      if (await stillFails(rest)) kept = rest;
      else from += size;
    }
  }
  return kept;
}
