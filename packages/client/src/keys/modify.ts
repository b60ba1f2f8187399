/*
 * `increment` and `append` with an expiry. The store's own actions keep a key's lease and cannot set one, and a
 * transaction changes a key only once. So a key that has no lease yet is changed by a compare-and-set.
 */
import { SeaworthyError } from '../errors.ts';
import { encodeTransaction, type Action, type Comparison } from '../wire/index.ts';
import type { Backend } from './backend.ts';
import type { KeyValue } from './key-value.ts';
import { firstItemOf, putKeys, readOf, remainderOf, type ExpiryOptions } from './put-keys.ts';
import type { WriteResult } from './single-results.ts';
import { toTransactionResult, type TransactionResult } from './transaction-results.ts';

/** A bound on the retries. More than one conflict is possible only if other clients write the key without an expiry. */
const MAX_CONFLICTS = 100;
/** The format of the numbers that the store can increment. */
const WHOLE = /^-?(0|[1-9]\d{0,15})$/;

export async function incrementExpiring(
  backend: Backend,
  key: Uint8Array,
  amount: number,
  options: ExpiryOptions,
): Promise<WriteResult & { readonly value: number }> {
  let sum = 0;
  const { revision, results } = await modify(backend, { do: 'add', key, amount }, options, (item) => {
    const text = item?.text ?? '0';
    if (!WHOLE.test(text) || !Number.isSafeInteger(Number(text)))
      throw new SeaworthyError('not_a_number', 'the value is not a whole number in decimal');
    sum = Number(text) + amount;
    if (!Number.isSafeInteger(sum))
      throw new SeaworthyError('number_too_large', `${sum} is beyond what can be counted exactly, 2^53 - 1`);
    return new TextEncoder().encode(String(sum));
  });
  return { value: results[0]?.did === 'add' ? results[0].value : sum, revision };
}

export async function appendExpiring(
  backend: Backend,
  key: Uint8Array,
  value: Uint8Array,
  options: ExpiryOptions,
): Promise<WriteResult> {
  const { revision } = await modify(
    backend,
    { do: 'append', key, value, previous: false },
    options,
    (item) => {
      if (item === null) return value;
      const whole = new Uint8Array(item.value.length + value.length);
      whole.set(item.value);
      whole.set(value, item.value.length);
      return whole;
    },
  );
  return { revision };
}

async function modify(
  backend: Backend,
  action: Extract<Action, { do: 'add' | 'append' }>,
  options: ExpiryOptions,
  valueAfter: (item: KeyValue | null) => Uint8Array,
): Promise<TransactionResult> {
  const { key } = action;
  const range = { key, end: null };
  const rest = remainderOf(backend, options);
  const hasLease: Comparison = { range, aspect: 'lease', relation: 'notEqual', operand: 0 };
  const body = encodeTransaction({ if: [hasLease], then: [action], else: [readOf(key, 'values')] });
  for (let conflicts = 0; conflicts < MAX_CONFLICTS; conflicts++) {
    const kept = toTransactionResult(await backend.transact(body, conflicts === 0 ? options : rest()), 0);
    if (kept.succeeded) return kept;
    const item = firstItemOf(kept);
    const isSame: Comparison = {
      range,
      aspect: 'modRevision',
      relation: 'equal',
      operand: item?.modRevision ?? 0,
    };
    const puts = { entries: [[key, valueAfter(item)]], conditions: [isSame] } as const;
    const put = await putKeys(backend, puts, { ...options, ...rest() });
    if (put.succeeded) return put;
  }
  throw new SeaworthyError(
    'busy',
    'the expiry of the key could not be set, because writes without an expiry keep changing the key',
  );
}
