import type { Operation } from '../operation.ts';

/** Up to this many elements, a comparison sort is quicker. */
const FEW = 2_048;
/** Almost sorted input gets an insertion sort, with a budget of this many moves per element. */
const MOVES = 16;
/**
 * A double has this many 16-bit digits. The least significant digit comes first on all machines that run JavaScript.
 */
const DIGITS = 4;

/**
 * Stably sorts the positions in `order` by their keys. By default, it sorts all positions. Recorded times are almost in
 * order, so an insertion sort is usually enough. Other large inputs get a radix sort, which is fast because most digits
 * of such times are equal.
 */
export function sortByKey(keys: Float64Array, order = countUp(new Uint32Array(keys.length))): Uint32Array {
  if (insertEach(keys, order)) return order;
  if (order.length > FEW) return sortByDigits(sortableBits(keys), order);
  return order.sort((a, b) => {
    const [left, right] = [keys[a]!, keys[b]!];
    if (left === right) return 0;
    return left < right ? -1 : 1;
  });
}

/** The positions of the operations in order of their calls. */
export function sortByCall(
  operations: readonly Operation<unknown, unknown>[],
  order = new Uint32Array(operations.length),
): Uint32Array {
  countUp(order);
  if (isInCallOrder(operations)) return order;
  const calls = new Float64Array(operations.length);
  for (let i = 0; i < calls.length; i++) calls[i] = operations[i]!.call;
  return sortByKey(calls, order);
}

/** The operations in order of their calls. */
export function inCallOrder<I, O>(operations: readonly Operation<I, O>[]): readonly Operation<I, O>[] {
  if (isInCallOrder(operations)) return operations;
  return Array.from(sortByCall(operations), (position) => operations[position]!);
}

/** Whether the operations are already in the order of their calls. Most histories are, and then need no sort. */
function isInCallOrder(operations: readonly Operation<unknown, unknown>[]): boolean {
  for (let i = 1; i < operations.length; i++) if (operations[i - 1]!.call > operations[i]!.call) return false;
  return true;
}

/** Fills the array with 0, 1, 2, … */
export function countUp<A extends Uint32Array>(order: A): A {
  for (let i = 0; i < order.length; i++) order[i] = i;
  return order;
}

/** An insertion sort that gives up if it needs too many moves. The array is then partly sorted. */
function insertEach(keys: Float64Array, order: Uint32Array): boolean {
  let movesLeft = order.length * MOVES;
  for (let i = 1; i < order.length; i++) {
    const position = order[i]!;
    const key = keys[position]!;
    let at = i;
    for (; at > 0 && keys[order[at - 1]!]! > key; at--) order[at] = order[at - 1]!;
    order[at] = position;
    movesLeft -= i - at;
    if (movesLeft < 0) return false;
  }
  return true;
}

/** A radix sort. */
function sortByDigits(digits: Uint16Array, order: Uint32Array<ArrayBuffer>): Uint32Array {
  let from = order;
  let to = new Uint32Array(order.length);
  const counts = new Uint32Array(1 << 16);
  for (let digit = 0; digit < DIGITS; digit++) {
    counts.fill(0);
    for (let i = 0; i < from.length; i++) counts[digits[from[i]! * DIGITS + digit]!]! += 1;
    if (counts[digits[from[0]! * DIGITS + digit]!] === from.length) continue;
    toOffsets(counts);
    for (let i = 0; i < from.length; i++) {
      const position = from[i]!;
      to[counts[digits[position * DIGITS + digit]!]!++] = position;
    }
    [from, to] = [to, from];
  }
  return from;
}

/** The bits of the doubles, transformed so that they sort correctly as unsigned integers. */
function sortableBits(keys: Float64Array): Uint16Array {
  const doubles = new Float64Array(keys.length);
  // Adding 0 turns -0 into 0.
  for (let i = 0; i < keys.length; i++) doubles[i] = keys[i]! + 0;
  const digits = new Uint16Array(doubles.buffer);
  for (let i = 0; i < digits.length; i += DIGITS) {
    if (digits[i + DIGITS - 1]! < 0x8000) digits[i + DIGITS - 1]! ^= 0x8000;
    else for (let digit = 0; digit < DIGITS; digit++) digits[i + digit]! ^= 0xffff;
  }
  return digits;
}

/** Turns the count of each digit into the offset at which that digit begins. */
function toOffsets(counts: Uint32Array): void {
  let offset = 0;
  for (let i = 0; i < counts.length; i++) {
    const count = counts[i]!;
    counts[i] = offset;
    offset += count;
  }
}
