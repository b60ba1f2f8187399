import type { CallOptions } from '../options.ts';
import type { Condition } from '../wire/index.ts';
import type { Bytes } from './bytes.ts';
import type { KeyValue } from './key-value.ts';
import type { Keyspace } from './keyspace.ts';
import type { CasResult, WriteResult } from './single-results.ts';
import type { TransactionPart } from './transaction-results.ts';

export interface PutOptions extends CallOptions {
  /** The key ends with this lease; see `lease`. Default: it stays. */
  readonly lease?: number | undefined;
  /** Whether the result is to tell what the key was before. */
  readonly previous?: boolean | undefined;
}

export interface PutResult extends WriteResult {
  /** What the key was before, if that was asked for; null where it did not exist. */
  readonly previous?: KeyValue | null;
}

/** What must be so of a key before it is set. */
export type Expected = Omit<Condition<Bytes>, 'of' | 'is'>;

export function isExpectation(expected: Bytes | Expected | null): expected is Expected {
  return typeof expected === 'object' && expected !== null && !(expected instanceof Uint8Array);
}

/** A put that is more than that. */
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

/** Sets a key if it is as expected, and tells how it is otherwise. */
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
