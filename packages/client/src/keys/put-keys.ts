/*
 * Puts that need a transaction. A put with `ttlMs` grants a lease that is never renewed, and attaches its keys to that
 * lease in the same transaction. A refused put therefore leaves no lease behind. The client chooses the lease's id,
 * because a transaction cannot refer to an id that the store chooses.
 */
import { isSeaworthyError } from '../errors.ts';
import { CALL_RULES, checkTimeout, type CallOptions } from '../options.ts';
import { ANY, optionsCheck, type Rules } from '../system/check-options.ts';
import {
  encodeTransaction,
  FIRST_LONG_LEASE,
  type Action,
  type Answer,
  type Comparison,
} from '../wire/index.ts';
import type { Backend } from './backend.ts';
import type { KeyValue } from './key-value.ts';
import { onlyOutcome, toTransactionResult, type TransactionResult } from './transaction-results.ts';
import { checkExpiry } from './validate.ts';

/** How long the keys of a put live. */
export interface ExpiryOptions extends CallOptions {
  /** Attaches the key to this lease, so that it is deleted when the lease ends. Default: no lease. */
  readonly lease?: number | undefined;
  /**
   * Deletes the key after this many milliseconds, unless it is put again before then. Cannot be combined with `lease`.
   * Default: the key does not expire.
   */
  readonly ttlMs?: number | undefined;
}

export const EXPIRY_RULES: Rules<ExpiryOptions> = { ...CALL_RULES, lease: ANY, ttlMs: ANY };
export const checkExpiryOptions = optionsCheck<ExpiryOptions>(EXPIRY_RULES);

/** Whether the options give a write an expiry. Throws if the expiry is invalid. */
export function hasExpiry(options: ExpiryOptions): boolean {
  if (options.lease === undefined && options.ttlMs === undefined) return false;
  const { lease, ttlMs } = checkExpiry(options);
  return lease !== 0 || ttlMs !== Infinity;
}

/** A key and its value, in buffers that the caller does not change. */
export type Entry = readonly [key: Uint8Array, value: Uint8Array];

export interface Puts {
  readonly entries: readonly [Entry, ...Entry[]];
  /** Whether each result includes the key's previous state. */
  readonly previous?: boolean;
  /** Writes only if none of the keys exists, and otherwise reads the first key. */
  readonly ifAbsent?: boolean;
  /** Used instead of `ifAbsent`: the keys are written only if these conditions hold. */
  readonly conditions?: readonly Comparison[];
}

/**
 * The upper bits of a lease id are a hash of the first key, which marks the lease as belonging to that key. The
 * remaining bits are random.
 */
const HASHES = 2 ** 26;
const IDS_PER_HASH = 2 ** 24;
/** Far above the ids that the store chooses, and below the ids to which the lease ids of etcd's clients are mapped. */
const FIRST_ID = FIRST_LONG_LEASE - HASHES * IDS_PER_HASH;
/** Bounds the search for a free id. */
const MAX_ATTEMPTS = 16;

/**
 * Puts keys at one revision. Returns the results of the puts or, if a condition did not hold, the result of the read.
 */
export async function putKeys(
  backend: Backend,
  puts: Puts,
  options: ExpiryOptions,
): Promise<TransactionResult> {
  const { lease, ttlMs } = checkExpiry(options);
  if (ttlMs === Infinity) return toTransactionResult(await backend.transact(bodyOf(puts, lease), options), 0);

  const rest = remainderOf(backend, options);
  const [[key]] = puts.entries;
  let lookUp: readonly Action[] = puts.ifAbsent === true ? [] : [readOf(key, 'keys')];
  for (let attempt = 1; ; attempt++) {
    const id = newLeaseFor(backend, key);
    const before = [...lookUp, { do: 'grant', lease: id, ttlMs } as const];
    let answer: Answer;
    try {
      answer = await backend.transact(bodyOf(puts, id, before), attempt === 1 ? options : rest());
    } catch (error) {
      if (!isSeaworthyError(error) || attempt === MAX_ATTEMPTS) throw error;
      // If the user may write the key but not read it, the write proceeds without revoking the old lease.
      if (error.code === 'permission_denied' && lookUp.length > 0) lookUp = [];
      else if (error.code !== 'lease_exists') throw error;
      continue;
    }
    const result = toTransactionResult(answer, 0);
    if (!result.succeeded) return result;
    const old = firstItemOf(result)?.lease ?? 0;
    if (isLeaseFor(key, old))
      await revokeIfEmpty(
        backend,
        old,
        puts.entries.map(([each]) => each),
        rest,
      );
    return { ...result, results: result.results.slice(before.length) };
  }
}

/** Chooses an id for the lease of a write with `ttlMs`. In rare cases, the id is already in use. */
export function newLeaseFor({ random }: Backend, key: Uint8Array): number {
  return firstIdFor(key) + (random.uint32() % IDS_PER_HASH);
}

/** Whether {@link newLeaseFor} may have chosen the id `lease` for this key. */
export function isLeaseFor(key: Uint8Array, lease: number): boolean {
  const firstId = firstIdFor(key);
  return lease >= firstId && lease < firstId + IDS_PER_HASH;
}

function firstIdFor(key: Uint8Array): number {
  return FIRST_ID + (hashOf(key) % HASHES) * IDS_PER_HASH;
}

/** The key that a transaction's first action has read; null if the key is missing, or if that action is not a read. */
export function firstItemOf({ results: [first] }: TransactionResult): KeyValue | null {
  return first?.did === 'get' ? (first.items[0] ?? null) : null;
}

function bodyOf(puts: Puts, lease: number, before: readonly Action[] = []): Uint8Array {
  const { entries, previous = false, ifAbsent = false } = puts;
  const writes = entries.map(([key, value]) => ({ do: 'put', key, value, lease, previous }) as const);
  const then = [...before, ...writes];
  const isAbsent = ([key]: Entry): Comparison => ({
    range: { key, end: null },
    aspect: 'version',
    relation: 'equal',
    operand: 0,
  });
  const { conditions = ifAbsent ? entries.map(isAbsent) : [] } = puts;
  const otherwise = conditions.length === 0 ? [] : [readOf(entries[0][0], 'values')];
  return encodeTransaction({ if: conditions, then, else: otherwise });
}

/** The action that reads one key, now or at `revision`. */
export function readOf(key: Uint8Array, want: 'keys' | 'values', revision = 0): Action {
  return { do: 'get', range: { key, end: null }, limit: 0, revision, reverse: false, want };
}

/**
 * Revokes a key's previous lease if no key is attached to it any more. Otherwise a key that is put often with a long
 * TTL would exhaust the store's limit on leases. The put has already succeeded, so a failure is not reported; the lease
 * then expires after its TTL.
 */
export async function revokeIfEmpty(
  backend: Backend,
  lease: number,
  keys: readonly Uint8Array[],
  rest: () => CallOptions,
): Promise<void> {
  // Between the two requests, another write may attach a key to this lease again, in order to keep the key's expiry. So
  // the revocation is conditional.
  const areDetached = keys.map(
    (key) => ({ range: { key, end: null }, aspect: 'lease', relation: 'notEqual', operand: lease }) as const,
  );
  const read = encodeTransaction({ if: [], then: [{ do: 'lease', lease, keys: true }], else: [] });
  const revoke = encodeTransaction({ if: areDetached, then: [{ do: 'revoke', lease }], else: [] });
  try {
    const found = onlyOutcome(await backend.query(read, rest()), 'lease');
    if (found.keys.length === 0) await backend.transact(revoke, rest());
  } catch (error) {
    if (!isSeaworthyError(error)) throw error;
  }
}

/** Returns a function that gives the options for a further request, within the time limit of a call that begins now. */
export function remainderOf(backend: Backend, { signal, timeoutMs }: CallOptions): () => CallOptions {
  const { clock } = backend;
  // The default timeout applies to each request separately, because a slow transfer can extend only the timeout of a
  // request.
  if (timeoutMs === undefined && backend.extensions > 0) return () => ({ signal });
  const deadline = clock.monotonicNow() + checkTimeout(timeoutMs ?? backend.timeoutMs);
  return () => ({ signal, timeoutMs: Math.max(1, Math.ceil(deadline - clock.monotonicNow())) });
}

/**
 * FNV-1a. All releases of the client should use the same hash. Otherwise they do not recognize each other's leases,
 * which then remain until they expire.
 */
function hashOf(key: Uint8Array): number {
  return key.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5) >>> 0;
}
