import { describeValue } from '../../values/words.ts';
import type { Scalar, Transaction, TransactionModel } from '../transaction.ts';

/**
 * The maximum number of list elements that are shown. A longer list is shortened to its start and its end, since that
 * is where reads differ.
 */
const SHOWN = 10;

/** Returns the name of a transaction, such as `T12`. */
export function nameOf({ id }: Pick<Transaction, 'id'>): string {
  return `T${id}`;
}

/** Formats a key, a value, or the result of a read. */
export function show(value: Scalar | readonly Scalar[] | null): string {
  if (value === null) return 'nothing';
  if (typeof value !== 'object') return describeValue(value);
  const list = (elements: readonly Scalar[]): string => elements.map(describeValue).join(', ');
  return value.length <= SHOWN
    ? `[${list(value)}]`
    : `[${list(value.slice(0, 2))}, ..., ${list(value.slice(3 - SHOWN))}]`;
}

/** Describes a write, such as `appended 5 to key 7` or `wrote 5 to key 7`. */
export function describeWrite(model: TransactionModel, key: Scalar, value: Scalar | null): string {
  return `${verbOf(model)} ${show(value)} to key ${show(key)}`;
}

export function verbOf(model: TransactionModel): string {
  return model === 'list-append' ? 'appended' : 'wrote';
}

/** Joins words in the form `a, b and c`. */
export function enumerate(words: readonly string[]): string {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
}
