import type { CellKey } from '../../values/cell.ts';

export type CounterInput =
  | { readonly f: 'add'; readonly key: CellKey; readonly value: number }
  | { readonly f: 'read'; readonly key: CellKey };

/** The number that a read returned, or `null` for an add. */
export type CounterOutput = number | null;
