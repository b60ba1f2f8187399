import type { Partition } from '../model.ts';
import type { Operation } from '../operation.ts';
import type { CellKey } from '../values/cell.ts';

/** Keys are independent of one another, so each can be checked separately. */
export function partitionByKey<I extends { readonly key: CellKey }, O>(
  operations: readonly Operation<I, O>[],
): Partition<I, O>[] {
  const [first] = operations;
  if (first === undefined) return [];
  const { key } = first.input;
  if (operations.every(({ input }) => input.key === key)) return [{ key, operations }];
  return [...groupBy(operations, ({ input }) => input.key)].map(([name, group]) => ({
    key: name,
    operations: group,
  }));
}

/**
 * Groups items by key. It counts the items of each group first, so that each array has the exact size. An array that
 * grows reserves spare capacity, which would waste most of the memory if there are many small groups.
 */
export function groupBy<T, K>(items: readonly T[], keyOf: (item: T) => K): Map<K, T[]> {
  const numbers = new Map<K, number>();
  const sizes: number[] = [];
  const groupOf = new Uint32Array(items.length);
  for (let i = 0; i < items.length; i++) {
    const key = keyOf(items[i]!);
    let number = numbers.get(key);
    if (number === undefined) numbers.set(key, (number = sizes.push(0) - 1));
    sizes[number]! += 1;
    groupOf[i] = number;
  }
  const groups = sizes.map((size) => new Array<T>(size));
  sizes.fill(0);
  for (let i = 0; i < items.length; i++) groups[groupOf[i]!]![sizes[groupOf[i]!]!++] = items[i]!;
  return new Map([...numbers].map(([key, number]) => [key, groups[number]!]));
}
