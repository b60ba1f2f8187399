/** Where in something that is ordered by time begins what came after a moment. */
export function firstAfter(all: readonly { readonly at: number }[], moment: number): number {
  let [low, high] = [0, all.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((all[middle]?.at ?? 0) <= moment) low = middle + 1;
    else high = middle;
  }
  return low;
}
