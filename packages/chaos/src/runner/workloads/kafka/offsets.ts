import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json } from '../../history/operation.ts';

/** An offset as a history stores it: a number, or a string of digits if it exceeds 2^53. */
export type Offset = number | string;

/** A message with its place in the log of its key. */
export type LogRecord = readonly [offset: Offset, message: Json];

export function toOffset(offset: bigint): Offset {
  return Number.isSafeInteger(Number(offset)) ? Number(offset) : String(offset);
}

export function highest(offsets: Iterable<bigint>, least: bigint): bigint {
  let found = least;
  for (const offset of offsets) if (offset > found) found = offset;
  return found;
}

/** What a poll returned, by key; nothing if it did not succeed. */
export function recordsOf({ result }: Pick<CompletedOperation, 'result'>): [string, readonly LogRecord[]][] {
  return Object.entries((result ?? {}) as unknown as Record<string, readonly LogRecord[]>);
}

/** The offset after the highest of these records, or else `position`. */
export function advance(position: Offset, records: readonly LogRecord[]): Offset {
  return toOffset(
    highest(
      records.map(([offset]) => BigInt(offset) + 1n),
      BigInt(position),
    ),
  );
}

// Conversions for `Workload.results`.

export function readOffset(value: Json | undefined): Offset {
  if (Number.isSafeInteger(value) || (typeof value === 'string' && /^-?\d+$/.test(value)))
    return toOffset(BigInt(value as Offset));
  throw new TypeError('expected an offset: a whole number, as a string if it is beyond 2^53');
}

export function readOffsets(value: Json): Json {
  return mapKeys(value, 'expected offsets by key', readOffset);
}

export function readRecords(value: Json): Json {
  const expected = 'expected a list of [offset, message] for each key';
  return mapKeys(value, expected, (records) => {
    const pairs = (records ?? []) as readonly (readonly Json[])[];
    if (!isList(pairs) || !pairs.every((pair) => isList(pair) && pair.length === 2))
      throw new TypeError(expected);
    return pairs.map(([offset, message = null]) => [
      readOffset(offset),
      typeof message === 'string' && /^\d{1,15}$/.test(message) ? Number(message) : message,
    ]);
  });
}

function isList(value: unknown): boolean {
  return Array.isArray(value);
}

function mapKeys(value: Json, expected: string, convert: (field: Json) => Json): Json {
  if (typeof value !== 'object' || isList(value)) throw new TypeError(expected);
  return Object.fromEntries(Object.entries(value ?? {}).map(([key, field]) => [key, convert(field)]));
}
