import type { CellKey, Value } from '../../values/cell.ts';

export type SetInput =
  | { readonly f: 'add' | 'remove' | 'contains'; readonly key: CellKey; readonly value: Value }
  | { readonly f: 'read'; readonly key: CellKey };

/**
 * The result of an operation on a set:
 * - `contains`: whether the value was present
 * - `add` and `remove`: whether the set changed, or `null` if that was not recorded
 * - `read`: all values, in any order
 */
export type SetOutput = boolean | null | readonly Value[];
