/** Returns the first position in a sorted list whose element is at least `value`. */
export function lowerBound(length: number, value: number, at: (position: number) => number): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (at(middle) < value) low = middle + 1;
    else high = middle;
  }
  return low;
}
