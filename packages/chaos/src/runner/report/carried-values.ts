// Searches for the values of a violation in messages whose format only the tested program knows. A small number could
// also be a term, an index or an id, so two rules limit false matches. A value that has a key counts only next to that
// key. No value counts in a field whose name looks like a counter of the protocol.
import { parseExact, stringifyExact } from '../environment/stdio/exact-json.ts';
import type { CompletedOperation } from '../history/completed-operation.ts';

/** A value that an operation wrote or read, as text. The key is empty in a workload without keys. */
export interface KeyedValue {
  readonly key: string;
  readonly value: string;
}

const KEY_FIELD = /^k(ey)?$/i;
/**
 * The fields that belong to the protocol. `from` is included because it holds the value that a compare-and-set expects,
 * and not the value that it writes.
 */
const PROTOCOL_FIELD =
  /^(from|in_?reply_?to|code)$|(^|_|[a-z](?=id$))id$|(term|index|idx|commit(ted)?|seq|offset|version|clock)$/i;
const MAX_DEPTH = 12;

/**
 * The scalar values that an operation wrote or read. The elements that a read of a set or a list returns are ignored,
 * because so many values would match every message.
 */
export function valuesOf({ f, key, value, result }: CompletedOperation): KeyedValue[] {
  const steps = f === 'txn' ? ((result ?? value) as readonly (readonly unknown[])[]) : [];
  const own = f === 'cas' && Array.isArray(value) ? (value[1] as unknown) : (value ?? result);
  return [[key, own], ...steps.map((step) => step.slice(1))].flatMap(([name, one]) =>
    isScalar(one) ? [{ key: String(name), value: String(one) }] : [],
  );
}

/** The smallest part of a message's body that has one of the values, as JSON. Undefined if there is none. */
export function findCarried(text: string, values: readonly KeyedValue[]): string | undefined {
  const possible = values.filter(({ value }) => text.includes(value));
  if (possible.length === 0) return undefined;
  let body: unknown;
  try {
    ({ body } = parseExact(text) as { body: unknown });
  } catch {
    // A truncated text is no longer valid JSON.
    return undefined;
  }
  for (const wanted of possible) {
    const part = search(body, wanted, MAX_DEPTH);
    if (part !== undefined) return stringifyExact(part);
  }
  return undefined;
}

function search(part: unknown, wanted: KeyedValue, depth: number): unknown {
  if (typeof part !== 'object' || part === null || depth === 0) return undefined;
  const found = Array.isArray(part) ? matchList(part, wanted) : matchObject(part, wanted);
  if (found !== undefined) return found;
  for (const child of Object.values(part)) {
    const inner = search(child, wanted, depth - 1);
    if (inner !== undefined) return inner;
  }
  return undefined;
}

/** Matches an element of a set, or a transaction step such as `["w", key, value]`. */
function matchList(list: readonly unknown[], { key, value }: KeyedValue): unknown {
  if (key === '') return list.find((one) => equals(one, value));
  const isStep = list.length === 2 || (list.length === 3 && typeof list[0] === 'string');
  return isStep && equals(list.at(-2), key) && holds(list.at(-1), value) ? list : undefined;
}

/** Matches a request such as `{key, value}`, or a map from keys to their values. */
function matchObject(object: object, { key, value }: KeyedValue): unknown {
  const fields: [string, unknown][] = Object.entries(object);
  const keyField = fields.find(([name, one]) => KEY_FIELD.test(name) && equals(one, key));
  const field = fields.find(([name, one]) =>
    key === '' || keyField !== undefined
      ? !KEY_FIELD.test(name) &&
        !PROTOCOL_FIELD.test(name) &&
        (equals(one, value) || (key === '' && name === value))
      : name === key && holds(one, value),
  );
  return field && Object.fromEntries(keyField === undefined ? [field] : [keyField, field]);
}

/**
 * Whether the state of a key contains the value. The state may be the value itself, a list of values, or a list of
 * pairs of an offset and a message.
 */
function holds(state: unknown, value: string): boolean {
  const all: readonly unknown[] = Array.isArray(state) ? state : [state];
  return all.some((one) => equals(Array.isArray(one) ? one.at(-1) : one, value));
}

function equals(one: unknown, text: string): boolean {
  return isScalar(one) && String(one) === text;
}

function isScalar(one: unknown): one is number | string | bigint {
  return ['number', 'string', 'bigint'].includes(typeof one);
}
