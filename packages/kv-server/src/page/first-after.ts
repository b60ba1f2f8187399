/** Binary search: the index of the first item after `moment` in a list sorted by time. */
export function firstAfter(all: readonly { readonly at: number }[], moment: number): number {
  let [low, high] = [0, all.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((all[middle]?.at ?? 0) <= moment) low = middle + 1;
    else high = middle;
  }
  return low;
}
