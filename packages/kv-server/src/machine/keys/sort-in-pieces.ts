/** The number of items that are sorted between two yields. That is one or two milliseconds of work. */
const PIECE = 2_048;

/** An incremental merge sort that yields after each piece, so that it does not block the event loop. */
export function* sortInPieces(
  items: Float64Array,
  compare: (a: number, b: number) => number,
): Generator<void, Float64Array, undefined> {
  let from = items;
  let to: Float64Array = new Float64Array(items.length);
  for (let start = 0; start < items.length; start += PIECE) {
    from.subarray(start, start + PIECE).sort(compare);
    yield;
  }
  for (let width = PIECE; width < items.length; width *= 2) {
    for (let start = 0; start < items.length; start += 2 * width)
      yield* merge(from, to, start, width, compare);
    [from, to] = [to, from];
  }
  return from;
}

/** Merges two adjacent runs of `width` items each. At the end of the array, the runs may be shorter. */
function* merge(
  from: Float64Array,
  to: Float64Array,
  start: number,
  width: number,
  compare: (a: number, b: number) => number,
): Generator<void, void, undefined> {
  const middle = Math.min(start + width, from.length);
  const end = Math.min(middle + width, from.length);
  let [left, right] = [start, middle];
  for (let at = start; at < end; at++) {
    const takesLeft =
      left < middle && (right === end || compare(from[left] as number, from[right] as number) <= 0);
    to[at] = from[takesLeft ? left++ : right++] as number;
    if (at % PIECE === 0) yield;
  }
}
