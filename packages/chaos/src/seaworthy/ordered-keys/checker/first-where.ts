/**
 * Binary search for the position of the first item that passes `test`. Returns the length of the list if no item
 * passes. Once an item passes, all later items must pass too.
 */
export function firstWhere<Item>(items: readonly Item[], test: (item: Item) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (test(items[middle] as Item)) high = middle;
    else low = middle + 1;
  }
  return low;
}
