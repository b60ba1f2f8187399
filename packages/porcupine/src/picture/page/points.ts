/**
 * Chooses the point at which each operation takes effect. The points follow the order, and each lies within its
 * operation's interval. An operation is placed no earlier than the latest begin so far. Operations that would share a
 * point are spread out. They may spread up to the point of the next operation, but not past the end of any of them or
 * of any later operation.
 *
 * @param begins where the operations begin, in the order in which they take effect
 * @param ends where the same operations end, in the same order
 */
export function placePoints(begins: Float64Array, ends: Float64Array): Float64Array {
  const { length } = begins;
  const earliest = new Float64Array(length);
  const latest = new Float64Array(length);
  for (let i = 0, time = -Infinity; i < length; i++) earliest[i] = time = Math.max(time, begins[i]!);
  for (let i = length - 1, time = Infinity; i >= 0; i--) latest[i] = time = Math.min(time, ends[i]!);
  const points = new Float64Array(length);
  for (let from = 0, to = 0; from < length; from = to) {
    while (to < length && earliest[to] === earliest[from]) to += 1;
    const begin = earliest[from]!;
    const end = Math.max(begin, Math.min(latest[from]!, earliest[to] ?? Infinity));
    for (let i = from; i < to; i++) points[i] = begin + ((end - begin) * (i - from + 1)) / (to - from + 1);
  }
  return points;
}
