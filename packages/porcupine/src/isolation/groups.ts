import { NONE } from './transaction-table.ts';

/**
 * Items sorted into groups. Group `g` consists of the entries of `items` from `start[g]` up to `start[g + 1]`, in
 * ascending order.
 */
export interface Groups {
  readonly start: Int32Array;
  readonly items: Int32Array;
}

/** Sorts the indices of `groupOf` by their group, in linear time. Indices whose group is {@link NONE} are left out. */
export function groupBy(groupOf: Int32Array, groups: number): Groups {
  const start = new Int32Array(groups + 1);
  for (let item = 0; item < groupOf.length; item++) if (groupOf[item] !== NONE) start[groupOf[item]!]!++;
  for (let group = 0; group < groups; group++) start[group + 1]! += start[group]!;
  const items = new Int32Array(start[groups]!);
  for (let item = groupOf.length - 1; item >= 0; item--)
    if (groupOf[item] !== NONE) items[--start[groupOf[item]!]!] = item;
  return { start, items };
}

export function itemsOf({ start, items }: Groups, group: number): Int32Array {
  return items.subarray(start[group], start[group + 1]);
}
