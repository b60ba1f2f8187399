import { problem, show } from '../history/event.ts';
import type { HistoryEvent } from '../history/event.ts';
import type { CellKey, Value } from '../values/cell.ts';
import { refuseTransaction } from './transaction.ts';

/** Returns the operation that the event's `f` names. A model may accept several names for one operation. */
export function readFunction<F extends string>(
  functions: Readonly<Record<string, F>>,
  event: HistoryEvent,
): F {
  const f = Object.hasOwn(functions, event.f) ? functions[event.f] : undefined;
  if (f !== undefined) return f;
  if (event.f === 'txn') throw refuseTransaction(event);
  const known = Object.keys(functions).join(', ');
  throw problem(event, 'UNKNOWN_FUNCTION', `"f" to be one of ${known}`, show(event.f));
}

/** The key of the object that the operation is about; `null` when there is only one object. */
export function readKey(event: HistoryEvent): CellKey {
  const { key = null } = event.fields;
  if (key === null || isValue(key)) return key;
  throw problem(event, 'INVALID_KEY', '"key" to be a string or a number', show(event.fields.key));
}

/** The argument of an operation that writes, adds or pushes a value. */
export function readValue(event: HistoryEvent): Value {
  const { value } = event.fields;
  if (isValue(value)) return value;
  const expected = `"value" of a ${event.f} to be a string or a number`;
  throw problem(event, 'INVALID_VALUE', expected, show(value));
}

/** Reads the value that an operation found, which is `null` if it found nothing. */
export function readFound(event: HistoryEvent): Value | null {
  const { value } = event.fields;
  if (value === null || isValue(value)) return value;
  throw problem(event, 'INVALID_VALUE', 'the "value" read: a string, a number or null', show(value));
}

/** Reads the list of values that an operation found. A missing key, which is read as `null`, has no values. */
export function readList(event: HistoryEvent): readonly Value[] {
  const { value } = event.fields;
  if (value === null) return [];
  if (Array.isArray(value) && value.every(isValue)) return value;
  throw problem(event, 'INVALID_VALUE', 'the "value" read: an array of strings and numbers', show(value));
}

/** A boolean result, or `null` if the recorder omitted it or repeated the argument instead. */
export function readAnswer(event: HistoryEvent): boolean | null {
  const { value } = event.fields;
  return typeof value === 'boolean' ? value : null;
}

export function isValue(value: unknown): value is Value {
  return typeof value === 'string' || (typeof value === 'number' && Number.isFinite(value));
}
