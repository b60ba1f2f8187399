import type { CellKey, Value } from '../../values/cell.ts';

export type StackInput =
  | { readonly f: 'push'; readonly key: CellKey; readonly value: Value }
  | { readonly f: 'pop'; readonly key: CellKey };

/** The element that a pop returned, or `null` if the stack was empty. Always `null` for a push. */
export type StackOutput = Value | null;
