/**
 * Delta debugging (Zeller and Hildebrandt, 2002): leaves out all items, then large groups of them, then smaller ones,
 * down to single items, wherever `stillFails` accepts the rest. Returns the last list that it accepted.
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
