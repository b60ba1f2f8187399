import type { TransactionPlan } from '../keys/backend.ts';
import type { Bytes } from '../keys/bytes.ts';
import { keysOfTransaction } from '../keys/interception.ts';
import { keysIn, type RangeOptions } from '../keys/list.ts';
import { pairsOf, type Entries } from '../keys/many.ts';
import { toRange, toTransaction, type Encoding } from '../wire/index.ts';

/**
 * Finds the full keys, including the scope's prefix, in the first argument of a call. May throw if that argument is
 * invalid.
 */
export type KeysOf = (first: unknown, encoding: Encoding<Bytes>) => readonly Uint8Array[];

/** An invalid argument has no keys. The method itself then reports what is wrong with it. */
export function keysOrNone(keysOf: KeysOf, first: unknown, encoding: Encoding<Bytes>): readonly Uint8Array[] {
  try {
    return keysOf(first, encoding);
  } catch {
    return [];
  }
}

export const noKeys: KeysOf = () => [];

export const oneKey: KeysOf = (key, encoding) => [encoding.key(key as Bytes)];

export const listedKeys: KeysOf = (keys, encoding) => (keys as Bytes[]).map(encoding.key);

export const keysOfEntries: KeysOf = (entries, encoding) =>
  pairsOf(entries as Entries).map(([key]) => encoding.key(key));

export const startOfRange: KeysOf = (range = {}, encoding) => [
  toRange(keysIn(range as RangeOptions), encoding).key,
];

/** If the transaction is a function, its keys are unknown until it runs. */
export const keysOfPlan: KeysOf = (plan, encoding) =>
  typeof plan === 'function' ? [] : keysOfTransaction(toTransaction(plan as TransactionPlan, encoding));
