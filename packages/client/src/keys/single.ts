import type { CallOptions } from '../options.ts';
import type { Condition } from '../wire/index.ts';
import type { Bytes } from './bytes.ts';
import type { KeyValue } from './key-value.ts';
import type { Keyspace } from './keyspace.ts';
import type { CasResult, WriteResult } from './single-results.ts';
import type { TransactionPart } from './transaction-results.ts';

export interface PutOptions extends CallOptions {
  /**
   * Attaches the key to this lease, so that it is deleted when the lease ends. Default: no lease.
   */
  readonly lease?: number | undefined;
  /** Whether the result includes the key's previous state. */
  readonly previous?: boolean | undefined;
}

export interface PutResult extends WriteResult {
  /** The key's previous state, if requested; null if the key did not exist. */
  readonly previous?: KeyValue | null;
}

/** The conditions that a key must meet for a compare-and-set. */
export type Expected = Omit<Condition<Bytes>, 'of' | 'is'>;

export function isExpectation(expected: Bytes | Expected | null): expected is Expected {
  return typeof expected === 'object' && expected !== null && !(expected instanceof Uint8Array);
}

/** A put with a lease or a previous value, which needs a transaction. */
export async function putWith(
  keys: Keyspace,
  key: Bytes,
  value: Bytes,
  { lease = 0, previous = false, ...options }: PutOptions,
): Promise<PutResult> {
  const { revision, results } = await keys.transaction(
    { then: [{ put: key, value, lease, previous }] },
    options,
  );
  if (!previous) return { revision };
  return { revision, previous: (results[0] as Extract<TransactionPart, { did: 'put' | 'append' }>).previous };
}

/** Sets a key if it meets the conditions, and otherwise returns its current state. */
export async function casIf(
  keys: Keyspace,
  key: Bytes,
  expected: Expected,
  value: Bytes,
  options: CallOptions,
): Promise<CasResult> {
  const plan = { if: [{ of: key, ...expected }], then: [{ put: key, value }], else: [{ get: key }] };
  const { succeeded, revision, results } = await keys.transaction(plan, options);
  if (succeeded) return { succeeded, revision, current: null };
  const [found] = results as readonly [Extract<TransactionPart, { did: 'get' }>];
  return { succeeded, revision, current: found.items[0] ?? null };
}
