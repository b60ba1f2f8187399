import { ArgumentError } from '../../errors.ts';
import { uniqueWritesAfter } from '../../fast/unique-writes.ts';
import type { Operation } from '../../operation.ts';
import { stepCell } from '../../values/cell.ts';
import type { CellInput, CellOutput, Value } from '../../values/cell.ts';
import type { CellModel } from './register.ts';
import { nameOperation } from '../../explain/reasons/words.ts';

/** Returns a variant of a model of registers or keys in which every register starts at `initial`. */
export function startingAt(model: CellModel, initial: Value): CellModel {
  return { ...model, init: () => initial, fastPaths: [uniqueWritesAfter(initial)] };
}

/**
 * Whether {@link startingAt} supports the model.
 *
 * @internal
 */
export function mayStartAnywhere(model: { readonly step: unknown }): model is CellModel {
  return model.step === stepCell;
}

/**
 * Parses a value that was typed on a command line. `0` is a number, whereas `"0"` and `zero` are strings.
 *
 * @internal
 */
export function parseValue(text: string): Value {
  if (/^".*"$/s.test(text)) {
    try {
      return JSON.parse(text) as string;
    } catch {
      return text;
    }
  }
  return isNumber(text) ? Number(text) : text;
}

/**
 * Formats a value as it must be typed on a command line for {@link parseValue}, with quotes for the shell if needed.
 */
export function typeValue(value: Value): string {
  if (typeof value === 'number') return String(value);
  return isNumber(value) || !/^[\w:./-]+$/.test(value) ? `'${JSON.stringify(value)}'` : value;
}

function isNumber(text: string): boolean {
  return /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/.test(text) && !isRounded(Number(text));
}

function isRounded(number: number): boolean {
  return Number.isInteger(number) && !Number.isSafeInteger(number);
}

/**
 * Refuses a numeric initial value if the history has that value only as a string, and the reverse.
 *
 * @param operations the operations of a register or key-value model.
 * @throws {ArgumentError} naming the operation.
 * @internal
 */
export function expectSameKind(initial: Value, operations: readonly Operation<unknown, unknown>[]): void {
  let other: { readonly value: Value; readonly operation: Operation<CellInput, CellOutput> } | undefined;
  for (const operation of operations as readonly Operation<CellInput, CellOutput>[]) {
    for (const value of valuesOf(operation)) {
      if (value === initial) return;
      if (other === undefined && String(value) === String(initial)) other = { value, operation };
    }
  }
  if (other === undefined) return;
  const { value, operation } = other;
  throw new ArgumentError(
    `--initial is the ${kind(initial)} ${JSON.stringify(initial)}, but ` +
      `${nameOperation(operation, operation.input.f)} has the ${kind(value)} ${JSON.stringify(value)}: pass --initial ${typeValue(value)}`,
  );
}

function kind(value: Value): string {
  return typeof value === 'number' ? 'number' : 'text';
}

function valuesOf({ input, output }: Operation<CellInput, CellOutput>): Value[] {
  const told = typeof output === 'object' && output !== null ? output.current : output;
  const values = [told, 'value' in input ? input.value : null, input.f === 'cas' ? input.expected : null];
  return values.filter((value) => typeof value === 'string' || typeof value === 'number');
}
