import { Heap } from './heap.ts';
import { sortByKey } from './sort.ts';

/**
 * Items that must leave in the order in which they entered. Each enters between `enterFrom` and `enterBy`, and then
 * leaves between `leaveFrom` and `leaveBy`. `leaveFrom` is `Infinity` for an item that never leaves.
 */
export interface Passages {
  readonly enterFrom: Float64Array;
  readonly enterBy: Float64Array;
  readonly leaveFrom: Float64Array;
  readonly leaveBy: Float64Array;
}

/**
 * Finds two items such that one must enter before the other but leave after it. An order exists unless there is such a
 * pair (see packages/porcupine/proofs/fast-paths.md).
 */
export function findOvertaking(passages: Passages): readonly [first: number, second: number] | undefined {
  const { enterFrom, enterBy, leaveFrom, leaveBy } = passages;
  const byEnterBy = sortByKey(enterBy);
  let next = 0;
  let slowest = -1;
  for (const second of sortByKey(enterFrom)) {
    for (; next < byEnterBy.length && enterBy[byEnterBy[next]!]! < enterFrom[second]!; next++) {
      const first = byEnterBy[next]!;
      if (slowest < 0 || leaveFrom[first]! > leaveFrom[slowest]!) slowest = first;
    }
    if (slowest >= 0 && leaveBy[second]! < leaveFrom[slowest]!) return [slowest, second];
  }
  return undefined;
}

/**
 * The order in which the items enter and leave, given that none overtakes another. An item may come next if no
 * remaining item has to enter or leave before it.
 */
export function orderPassages(passages: Passages): Uint32Array {
  const { enterFrom, enterBy, leaveFrom, leaveBy } = passages;
  const count = enterFrom.length;
  const order = new Uint32Array(count);
  const isDone = new Uint8Array(count);
  const mustEnter = sortByKey(enterBy);
  const mustLeave = sortByKey(leaveBy);
  const mayEnter = sortByKey(enterFrom);
  const entering = new Heap(leaveFrom);
  let [enter, may, leave] = [0, 0, 0];
  for (let i = 0; i < count; i++) {
    while (isDone[mustEnter[enter]!] === 1) enter += 1;
    while (isDone[mustLeave[leave]!] === 1) leave += 1;
    for (; may < count && enterFrom[mayEnter[may]!]! <= enterBy[mustEnter[enter]!]!; may++) {
      entering.push(mayEnter[may]!);
    }
    const next = entering.pop();
    if (next < 0 || leaveFrom[next]! > leaveBy[mustLeave[leave]!]!) throw new Error('expected no overtaking');
    isDone[next] = 1;
    order[i] = next;
  }
  return order;
}
