import {
  type Action,
  type Answer,
  decodeOutcomes,
  decodeOutcomesLazily,
  encodeTransaction,
  type KeyItem,
  type KeyRange,
  type KeyState,
  type LazyOutcomes,
  type Outcome,
  type Request,
  type Transaction,
} from '@seaworthy/client/wire';

import type { WatchCursor } from '../../service/watch/history-holds.ts';
import { ApiError } from './api-error.ts';
import { bytesOf, encodeTransactionInSteps } from './encode-in-steps.ts';
import type { Members } from './outcome-text.ts';
import { fromBytes } from './values.ts';
import type { Throttle } from './work.ts';

/** Executes one operation. Rejects with an `ApiError` if the service refuses it. A poll of a watch passes its `cursor`. */
export type Execute = (operation: Request, cursor?: WatchCursor) => Promise<Answer>;

/** The result of a transaction. */
export interface Done {
  readonly succeeded: boolean;
  readonly revision: number;
  readonly outcomes: readonly Outcome[];
}

/** A {@link Done} that may have thousands of keys, and is kept while a client reads it. */
export type LazyDone = Omit<Done, 'outcomes'> & LazyOutcomes;

/** Larger transactions are encoded in throttled steps. */
const LARGE_BYTES = 262_144;

/** Executes a transaction that may write. Pass `throttle` if it may be large. */
export async function transact(
  execute: Execute,
  transaction: Transaction,
  throttle?: Throttle,
): Promise<Done> {
  return doneOf(await commit(execute, transaction, throttle));
}

async function commit(execute: Execute, transaction: Transaction, throttle?: Throttle): Promise<Answer> {
  const body =
    throttle === undefined || bytesOf(transaction) <= LARGE_BYTES
      ? encodeTransaction(transaction)
      : await encodeTransactionInSteps(transaction, throttle);
  return await execute({ op: 'txn', body });
}

/** Executes a transaction that a client has composed, so that both it and its result may be large. */
export async function executeLarge(
  execute: Execute,
  op: 'txn' | 'query',
  transaction: Transaction,
  throttle: Throttle,
): Promise<LazyDone> {
  const { succeeded, revision, result } = await (op === 'txn'
    ? commit(execute, transaction, throttle)
    : execute({ op, body: encodeTransaction(transaction), serializable: false }));
  return { succeeded, revision, ...decodeOutcomesLazily(result) };
}

export function* itemsAt(offsets: readonly number[], { itemAt }: LazyOutcomes): Generator<KeyItem> {
  for (const offset of offsets) yield itemAt(offset);
}

/** Executes a read-only transaction. */
export async function query(execute: Execute, transaction: Transaction, serializable = false): Promise<Done> {
  return doneOf(await execute({ op: 'query', body: encodeTransaction(transaction), serializable }));
}

export function doneOf({ succeeded, revision, result }: Answer): Done {
  return { succeeded, revision, outcomes: result === undefined ? [] : decodeOutcomes(result) };
}

export function only(...actions: readonly Action[]): Transaction {
  return { if: [], then: actions, else: [] };
}

/** The outcome of the first action, which must be of kind `did`. */
export function firstOf<Did extends Outcome['did'], Item>(
  { outcomes }: { readonly outcomes: readonly Outcome<Item>[] },
  did: Did,
): Extract<Outcome<Item>, { did: Did }> {
  const [outcome] = outcomes;
  if (outcome?.did !== did) throw new TypeError(`the store returned no outcome for ${did}`);
  return outcome as Extract<Outcome<Item>, { did: Did }>;
}

/** Reads a key, either now or at `revision`. Fails with `key_not_found` if the key does not exist. */
export async function readKey(
  execute: Execute,
  key: Uint8Array,
  revision: number | undefined,
  serializable: boolean,
): Promise<{ readonly current: KeyState; readonly revision: number }> {
  const found =
    revision === undefined
      ? await execute({ op: 'get', key, serializable })
      : {
          current: stateIn(await query(execute, only({ ...readOf(key), revision }), serializable)),
          revision,
        };
  const { current } = found;
  if (current !== null) return { current, revision: found.revision };
  throw new ApiError('key_not_found', `key not found: ${JSON.stringify(fromBytes(key, 'utf8').value)}`, {
    details: { revision: found.revision },
  });
}

export function readOf(key: Uint8Array): Extract<Action, { do: 'get' }> {
  const range = { key, end: null };
  return { do: 'get', range, limit: 0, revision: 0, reverse: false, want: 'values' };
}

/** The key that a {@link readOf} action returned; null if it does not exist. */
export function stateIn(done: Done): KeyState | null {
  return firstOf(done, 'get').items[0] ?? null;
}

export async function increment(execute: Execute, key: Uint8Array, amount: number): Promise<Members> {
  return sumIn(await transact(execute, only({ do: 'add', key, amount })));
}

export function sumIn(done: Done): Members {
  return { succeeded: true, revision: done.revision, value: firstOf(done, 'add').value };
}

export async function compact(execute: Execute, since: number): Promise<Members> {
  const { revision } = await transact(execute, only({ do: 'compact', revision: since }));
  return { succeeded: true, revision, since };
}

/** Which part of a range is read, and how. */
export interface PageRequest {
  readonly range: KeyRange;
  /** The maximum number of keys. 0 means as many keys as fit in a response. */
  readonly limit: number;
  /** The revision to read. 0 means the current revision. */
  readonly revision: number;
  readonly reverse: boolean;
  readonly keysOnly: boolean;
  readonly serializable: boolean;
}

export interface Page {
  /** The revision that was read. */
  readonly revision: number;
  /** They can be iterated only once. */
  readonly items: Iterable<KeyItem>;
  /**
   * The first key of the next page or, in reverse order, the key before which the next page begins. Null after the last
   * page.
   */
  readonly next: Uint8Array | null;
}

export async function readPage(execute: Execute, request: PageRequest): Promise<Page> {
  const { range, limit, revision, reverse, keysOnly, serializable } = request;
  const want = keysOnly ? 'keys' : 'values';
  const body = encodeTransaction(only({ do: 'get', range, limit, revision, reverse, want }));
  const answer = await execute({ op: 'query', body, serializable });
  const done = decodeOutcomesLazily(answer.result);
  const { items, next } = firstOf(done, 'get');
  return { revision: revision === 0 ? answer.revision : revision, items: itemsAt(items, done), next };
}

/** The throttle cost of counting one page of keys, which takes about as long as reading this many bytes. */
const STEP_BYTES = 262_144;

/** Counts the keys of a range, all at one revision, however many there are. */
export async function countKeys(
  execute: Execute,
  request: Pick<PageRequest, 'range' | 'revision' | 'serializable'>,
  throttle: Throttle,
): Promise<{ readonly count: number; readonly revision: number }> {
  let { range, revision, serializable } = request;
  let sum = 0;
  for (;;) {
    const page = { do: 'get', range, limit: 0, revision, reverse: false, want: 'count' } as const;
    const done = await query(execute, only(page), serializable);
    const { count, next } = firstOf(done, 'get');
    sum += count;
    if (revision === 0) ({ revision } = done);
    if (next === null) return { count: sum, revision };
    range = { key: next, end: range.end };
    // This node has now applied that revision, so later pages can be read locally.
    serializable = true;
    await throttle(STEP_BYTES);
  }
}
