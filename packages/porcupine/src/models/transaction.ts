import type { HistoryError } from '../errors.ts';
import { problem, show } from '../history/event.ts';
import type { HistoryEvent } from '../history/event.ts';

/** Maps the function names in transactions to those of the models. */
const FUNCTIONS: Readonly<Record<string, string>> = { r: 'read', w: 'write' };

/**
 * Unwraps a transaction `[[f, key, value]]` that has a single operation. Any other event is returned unchanged.
 *
 * @throws {HistoryError} for a transaction of several operations.
 */
export function oneOperation(event: HistoryEvent): HistoryEvent {
  if (event.f !== 'txn') return event;
  const { value } = event.fields;
  const [operation, ...more] = (Array.isArray(value) ? value : []) as readonly unknown[];
  if (!Array.isArray(operation) || operation.length !== 3 || more.length > 0) throw refuseTransaction(event);
  const [f, key, argument] = operation as readonly unknown[];
  const name = String(f).replace(/^:/, '');
  // In an independent workload, the event has a key of its own, which is combined with the key inside the transaction.
  const whole = event.fields.key === undefined ? key : JSON.stringify([event.fields.key, key]);
  return { ...event, f: FUNCTIONS[name] ?? name, fields: { ...event.fields, key: whole, value: argument } };
}

/**
 * Creates the error for a transaction in a linearizability check. The message explains how to check transactions
 * instead.
 */
export function refuseTransaction(event: HistoryEvent): HistoryError {
  const expected =
    'single operations; to check transactions of several operations, use ' +
    '--model list-append or rw-register with --isolation serializable';
  return problem(event, 'UNKNOWN_FUNCTION', expected, `the transaction ${show(event.fields.value)}`, 'value');
}
