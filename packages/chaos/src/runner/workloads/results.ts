// Conversions for `Workload.results`. They accept what drivers return, and otherwise throw an error that says what they
// expected.
import type { Json, Operation } from '../history/operation.ts';

const YES: readonly Json[] = [true, 1, '1', 'true', 't', 'OK'];
const NO: readonly Json[] = [false, 0, '0', 'false', 'f', null];

export function yesOrNo(value: Json): boolean {
  if (YES.includes(value)) return true;
  if (NO.includes(value)) return false;
  throw new TypeError('expected true or false');
}

export function wholeNumber(value: Json, expected = 'a whole number'): number {
  const number = typeof value === 'string' && /^\s*-?\d+(\.0*)?\s*$/.test(value) ? Number(value) : value;
  if (Number.isSafeInteger(number)) return number as number;
  throw new TypeError(`expected ${expected}`);
}

export function listOfElements(value: Json): number[] {
  const expected = 'a list of whole numbers, or null for a missing key';
  if (value === null) return [];
  if (!Array.isArray(value)) throw new TypeError(`expected ${expected}`);
  return (value as readonly Json[]).map((element) => wholeNumber(element, expected));
}

/**
 * Uses a write's argument as its result. The reply of a driver, such as a row count, must not be mistaken for the
 * operation's result.
 */
export function argument(_value: Json, operation: Operation): Json {
  return operation.value ?? null;
}
