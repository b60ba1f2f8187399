import type { CellKey, Value } from '../../values/cell.ts';

export type ListInput =
  | { readonly f: 'append'; readonly key: CellKey; readonly value: Value }
  | { readonly f: 'read'; readonly key: CellKey };

/** The values that a read returned, in order, or `null` for an append. */
export type ListOutput = readonly Value[] | null;
