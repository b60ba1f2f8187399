import { forCaller } from '../errors.ts';
import type { GetOptions } from '../options.ts';
import { FLAG, optionsCheck } from '../system/check-options.ts';
import { toTransaction, type Condition } from '../wire/index.ts';
import { bodyOf, encodingOf, type Backend } from './backend.ts';
import type { Bytes } from './bytes.ts';
import type { KeyValue } from './key-value.ts';
import { entryOf, ownKey, readKeys } from './many.ts';
import { appendExpiring } from './modify.ts';
import { EXPIRY_RULES, firstItemOf, hasExpiry, putKeys, type ExpiryOptions } from './put-keys.ts';
import type { CasResult, ReadValue, WriteResult } from './single-results.ts';
import { checkPlan } from './validate.ts';

export interface PutOptions extends ExpiryOptions {
  /** Whether the result includes the key's previous state. */
  readonly previous?: boolean | undefined;
  /** Writes only if the key does not exist. An existing key is not an error, but is reported in `succeeded`. */
  readonly ifAbsent?: boolean | undefined;
}

export const checkPutOptions = optionsCheck<PutOptions>({ ...EXPIRY_RULES, previous: FLAG, ifAbsent: FLAG });

export interface PutResult extends WriteResult {
  /** The key's previous state, if requested; null if the key did not exist. */
  readonly previous?: KeyValue | null;
  /** With `ifAbsent`: whether the value was written. */
  readonly succeeded?: boolean;
  /** With `ifAbsent`: the key that exists already; null if the value was written. */
  readonly current?: KeyValue | null;
}

/** The conditions that a key must meet for a compare-and-set. */
export type Expected = Omit<Condition<Bytes>, 'of' | 'is'>;

const UNSCOPED = encodingOf(new Uint8Array(0));
/**
 * An encoding that copies its input. It is for conditions that may be sent again after the caller has reused its
 * buffers.
 */
const COPYING: typeof UNSCOPED = {
  ...UNSCOPED,
  key: (key) => ownKey(key, UNSCOPED),
  value: (value) => new Uint8Array(UNSCOPED.value(value)),
};

export function isExpectation(expected: Bytes | Expected | null): expected is Expected {
  return typeof expected === 'object' && expected !== null && !(expected instanceof Uint8Array);
}

/** Whether a write has an option that the single-key commands do not support. */
export function needsTransaction({ lease, ttlMs, previous, ifAbsent }: PutOptions): boolean {
  return lease !== undefined || ttlMs !== undefined || Boolean(previous) || Boolean(ifAbsent);
}

/** Reads a key as it was at `options.revision`. */
export async function getAt(backend: Backend, key: Bytes, options: GetOptions): Promise<ReadValue | null> {
  return await onKey(
    key,
    async () => (await readKeys(backend, [ownKey(key, UNSCOPED)], 0, options))[0] ?? null,
  );
}

export async function putWith(
  backend: Backend,
  key: Bytes,
  value: Bytes,
  options: PutOptions,
): Promise<PutResult> {
  const [previous, ifAbsent] = [Boolean(options.previous), Boolean(options.ifAbsent)];
  const result = await onKey(key, () =>
    putKeys(backend, { entries: [entryOf(key, value, UNSCOPED)], previous, ifAbsent }, options),
  );
  const { succeeded, revision, results } = result;
  const current = firstItemOf(result);
  return {
    revision,
    ...(ifAbsent && { succeeded, current }),
    ...(previous && { previous: results[0]?.did === 'put' ? results[0].previous : current }),
  };
}

/** Sets a key if it meets the conditions, and otherwise returns its current state. */
export async function casIf(
  backend: Backend,
  key: Bytes,
  expected: Bytes | Expected | null,
  value: Bytes,
  options: ExpiryOptions,
): Promise<CasResult> {
  const result = await onKey(key, () => {
    const wanted =
      expected === null ? { exists: false } : isExpectation(expected) ? expected : { value: expected };
    const plan = { if: [{ of: key, ...wanted }], then: [{ put: key, value }] };
    checkPlan(plan);
    const conditions = toTransaction({ if: plan.if }, COPYING).if;
    return putKeys(backend, { entries: [entryOf(key, value, UNSCOPED)], conditions }, options);
  });
  return { succeeded: result.succeeded, revision: result.revision, current: firstItemOf(result) };
}

export async function appendWith(
  backend: Backend,
  key: Bytes,
  value: Bytes,
  options: ExpiryOptions,
): Promise<WriteResult> {
  return await onKey(key, async () => {
    if (hasExpiry(options)) return await appendExpiring(backend, ...entryOf(key, value, UNSCOPED), options);
    const { revision } = await backend.transact(
      bodyOf({ then: [{ append: key, value }] }, UNSCOPED),
      options,
    );
    return { revision };
  });
}

/** Runs a call on one key, and names that key in its error. */
export async function onKey<Result>(key: Bytes, call: () => Promise<Result>): Promise<Result> {
  try {
    return await call();
  } catch (error) {
    throw forCaller(error, key);
  }
}
