import { ILLEGAL } from '../model.ts';
import type { Illegal } from '../model.ts';

/** A value that can be written to a key. */
export type Value = string | number;

/** Stands for all values that the operations under consideration cannot distinguish. */
export const OTHER: unique symbol = Symbol('other');

/** What one key holds; `null` when it is absent. */
export type CellState = Value | null | typeof OTHER;

export type CellKey = string | number | null;

/** An operation on one key. */
export type CellInput =
  | { readonly f: 'read'; readonly key: CellKey }
  | { readonly f: 'write'; readonly key: CellKey; readonly value: Value }
  | { readonly f: 'append'; readonly key: CellKey; readonly value: Value }
  | { readonly f: 'delete'; readonly key: CellKey }
  | { readonly f: 'cas'; readonly key: CellKey; readonly expected: Value | null; readonly value: Value };

/** The result of a refused compare-and-set that reports the current value. */
export interface RefusedCas {
  readonly current: Value | null;
}

/**
 * The result of an operation on one key:
 * - read: the value
 * - compare-and-set: `true`, `false` or {@link RefusedCas}
 * - delete: whether the key existed, or `null` if that was not recorded
 * - write and append: `null`
 */
export type CellOutput = Value | null | boolean | RefusedCas;

/** The sequential specification of one key. */
export function stepCell(
  state: CellState,
  input: CellInput,
  output: CellOutput | undefined,
): CellState | Illegal {
  switch (input.f) {
    case 'read':
      return output === undefined || output === state ? state : ILLEGAL;
    case 'write':
      return input.value;
    case 'append':
      if (state === OTHER) return OTHER;
      return state === null ? String(input.value) : `${state}${input.value}`;
    case 'delete':
      if (output === true) return state === null ? ILLEGAL : null;
      if (output === false) return state === null ? null : ILLEGAL;
      return null;
    case 'cas':
      return stepCas(state, input.expected, input.value, output);
  }
}

function stepCas(
  state: CellState,
  expected: Value | null,
  value: Value,
  output: CellOutput | undefined,
): CellState | Illegal {
  const matches = state === expected;
  if (output === undefined) return matches ? value : state;
  if (output === true) return matches ? value : ILLEGAL;
  if (matches) return ILLEGAL;
  if (output === false) return state;
  return (output as RefusedCas).current === state ? state : ILLEGAL;
}

/** Whether the answer says that a compare-and-set was refused. */
export function isRefused(output: CellOutput | undefined): output is false | RefusedCas {
  return output === false || (typeof output === 'object' && output !== null);
}

/** Returns the only state in which the operation is legal, or `undefined` if it is legal in more than one state. */
export function neededState(input: CellInput, output: CellOutput | undefined): Value | null | undefined {
  if (output === undefined) return undefined;
  switch (input.f) {
    case 'read':
      return output as Value | null;
    case 'delete':
      return output === false ? null : undefined;
    case 'cas':
      if (output === true) return input.expected;
      return typeof output === 'object' && output !== null ? output.current : undefined;
    case 'write':
    case 'append':
      return undefined;
  }
}
