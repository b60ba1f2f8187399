import { checkIsolation } from '../isolation/check-isolation.ts';
import type { IsolationLevel } from '../isolation/levels.ts';
import { readTransactions } from '../index.ts';
import type { Scalar, Step } from '../isolation/transaction.ts';
import type { renderIsolationPicture } from './render.ts';

/** The events of transactions that all begin, each in a process of its own, before the first one commits. */
export function together(...transactions: (readonly Step[])[]): object[] {
  return ['invoke', 'ok'].flatMap((type) =>
    transactions.map((value, process) => ({ type, process, f: 'txn', value })),
  );
}

/** A cycle of `rw` edges: each transaction finds its key empty, and appends to that of the next. */
export function ring(size: number, keyOf: (i: number) => Scalar = (i) => `k${i}`): object[] {
  return together(
    ...Array.from({ length: size }, (_, i): Step[] => [
      ['r', keyOf(i), []],
      ['append', keyOf((i + 1) % size), 1],
    ]),
  );
}

/** Transactions one after the other that take part in no anomaly. */
export function filler(count: number, key: string): object[] {
  return Array.from({ length: count }, (_, i) => together([['append', key, i]])).flat();
}

export function checked(
  events: readonly object[],
  level: IsolationLevel = 'serializable',
): [Parameters<typeof renderIsolationPicture>[0], Parameters<typeof renderIsolationPicture>[1]] {
  const history = readTransactions(events, { model: 'list-append' });
  return [history, checkIsolation(history, level)];
}
