import { invalidArgument, isSeaworthyError, SeaworthyError } from '../errors.ts';
import { checkCallOptions, checkGetOptions, type CallOptions, type GetOptions } from '../options.ts';
import { FLAG, optionsCheck } from '../system/check-options.ts';
import { encodeTransaction, type Action, type Answer, type Encoding } from '../wire/index.ts';
import type { Backend } from './backend.ts';
import { keyBytes, type Bytes } from './bytes.ts';
import type { DeleteRangeResult } from './delete-range.ts';
import type { KeyValue } from './key-value.ts';
import { putKeys, readOf, remainderOf, EXPIRY_RULES, type Entry, type ExpiryOptions } from './put-keys.ts';
import type { WriteResult } from './single-results.ts';
import { toTransactionResult } from './transaction-results.ts';
import { checkRevision } from './validate.ts';

/** Keys with their values: pairs, such as those of a `Map`, or the properties of an object. */
export type Entries<Value = Bytes> = Iterable<readonly [Bytes, Value]> | Readonly<Record<string, Value>>;

export interface PutManyOptions extends ExpiryOptions {
  /** Writes only if none of the keys exists. An existing key is not an error, but is reported in `succeeded`. */
  readonly ifAbsent?: boolean | undefined;
}

const checkPutManyOptions = optionsCheck<PutManyOptions>({ ...EXPIRY_RULES, ifAbsent: FLAG });

export interface PutManyResult extends WriteResult {
  /** With `ifAbsent`: whether the keys were written. */
  readonly succeeded?: boolean;
}

/**
 * The maximum number of keys in one `putMany` or `deleteMany`. The limit leaves space for granting a lease in the same
 * transaction.
 */
const MAX_WRITTEN = 1_000;
/** The number of keys in one request of `getMany`: at the default limits, this many of the longest keys fit into a frame. */
const READ_AT_ONCE = 512;

export async function getMany(
  backend: Backend,
  encoding: Encoding<Bytes>,
  keys: Iterable<Bytes>,
  options: GetOptions,
): Promise<(KeyValue | null)[]> {
  checkGetOptions('getMany', options);
  return await readKeys(backend, encodeKeys(keys, encoding), encoding.scope.length, options);
}

/** Reads keys at one revision, in as many requests as their size needs. */
export async function readKeys(
  backend: Backend,
  keys: readonly Uint8Array[],
  scopeBytes: number,
  options: GetOptions,
): Promise<(KeyValue | null)[]> {
  let revision = checkRevision(options.revision);
  const rest = remainderOf(backend, options);
  const found: (KeyValue | null)[] = [];
  for (
    let size = READ_AT_ONCE, next = options;
    found.length < keys.length;
    next = { ...options, ...rest() }
  ) {
    const reads = keys.slice(found.length, found.length + size).map((key) => readOf(key, 'values', revision));
    let answer: Answer;
    try {
      answer = await backend.query(bodyOf(reads), next);
    } catch (error) {
      if (reads.length === 1 || !isTooLarge(error)) throw error;
      size = Math.ceil(reads.length / 4);
      continue;
    }
    if (revision === 0) revision = answer.revision;
    // Nothing was ever written, and a further read "at revision 0" would see later writes.
    if (revision === 0) return keys.map(() => null);
    for (const part of toTransactionResult({ ...answer, revision }, scopeBytes).results)
      found.push(part.did === 'get' ? (part.items[0] ?? null) : null);
  }
  return found;
}

export async function putMany(
  backend: Backend,
  encoding: Encoding<Bytes>,
  entries: Entries,
  options: PutManyOptions,
): Promise<PutManyResult> {
  checkPutManyOptions('putMany', options);
  const ifAbsent = Boolean(options.ifAbsent);
  // With `ifAbsent`, each key needs a condition as well as a put, so the limit is halved.
  const pairs = ifAbsent
    ? withinLimit('putMany with ifAbsent', pairsOf(entries), MAX_WRITTEN / 2)
    : withinLimit('putMany', pairsOf(entries));
  const [first, ...others] = pairs.map(([key, value]) => entryOf(key, value, encoding));
  const { revision, succeeded } = await (first === undefined
    ? backend.query(bodyOf([]), options)
    : putKeys(backend, { entries: [first, ...others], ifAbsent }, options));
  return { revision, ...(ifAbsent && { succeeded }) };
}

export async function deleteMany(
  backend: Backend,
  encoding: Encoding<Bytes>,
  keys: Iterable<Bytes>,
  options: CallOptions,
): Promise<DeleteRangeResult> {
  checkCallOptions('deleteMany', options);
  const deletions = withinLimit('deleteMany', encodeKeys(keys, encoding)).map(
    (key) => ({ do: 'delete', range: { key, end: null }, previous: false }) as const,
  );
  const send = deletions.length === 0 ? backend.query : backend.transact;
  const { results, revision } = toTransactionResult(await send(bodyOf(deletions), options), 0);
  return { deleted: results.filter((part) => part.did === 'delete' && part.deleted > 0).length, revision };
}

/** Throws `invalid_argument` unless `entries` has one of the forms of {@link Entries}. */
export function pairsOf<Value>(entries: Entries<Value>): (readonly [Bytes, Value])[] {
  const expected = 'expected entries as pairs of key and value, a Map or a plain object';
  if (!isIterable(entries)) {
    // An instance of a class, such as a promise that was not awaited, would count as empty.
    if (Object.prototype.toString.call(entries) !== '[object Object]') throw invalidArgument(expected);
    return Object.entries(entries);
  }
  const pairs = [...(entries as Iterable<readonly [Bytes, Value]>)];
  if (!pairs.every((pair: unknown) => Array.isArray(pair) && pair.length === 2))
    throw invalidArgument(expected);
  return pairs;
}

/** Encodes a key and its value into buffers that the caller cannot change before a later request. */
export function entryOf(key: Bytes, value: Bytes, encoding: Encoding<Bytes>): Entry {
  const bytes = encoding.value(value);
  return [ownKey(key, encoding), bytes === value ? new Uint8Array(bytes) : bytes];
}

export function ownKey(key: Bytes, encoding: Encoding<Bytes>): Uint8Array {
  const bytes = keyBytes(encoding.key(key));
  return bytes === key ? new Uint8Array(bytes) : bytes;
}

function encodeKeys(keys: Iterable<Bytes>, encoding: Encoding<Bytes>): Uint8Array[] {
  // A single key is iterable too.
  if (!isIterable(keys) || keys instanceof Uint8Array) throw invalidArgument('expected a list of keys');
  return Array.from(keys, (key) => ownKey(key, encoding));
}

function isIterable(value: unknown): value is Iterable<unknown> {
  return typeof value === 'object' && value !== null && Symbol.iterator in value;
}

function withinLimit<Item>(method: string, items: Item[], most = MAX_WRITTEN): Item[] {
  if (items.length <= most) return items;
  const message = `${method} changes at most ${most} keys at once, got ${items.length}`;
  throw new SeaworthyError('transaction_too_large', message);
}

function isTooLarge(error: unknown): boolean {
  return isSeaworthyError(error) && ['transaction_too_large', 'frame_too_large'].includes(error.code);
}

function bodyOf(actions: readonly Action[]): Uint8Array {
  return encodeTransaction({ if: [], then: actions, else: [] });
}
