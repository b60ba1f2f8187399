import { checkIsolation } from '../isolation/check-isolation.ts';
import type { IsolationLevel } from '../isolation/levels.ts';
import { readTransactions } from '../index.ts';
import type { Scalar, Step } from '../isolation/transaction.ts';
import type { renderIsolationPicture } from './render.ts';

/**
 * Returns the events of concurrent transactions. Each runs in its own process, and all of them begin before the first
 * commits.
 */
export function together(...transactions: (readonly Step[])[]): object[] {
  return ['invoke', 'ok'].flatMap((type) =>
    transactions.map((value, process) => ({ type, process, f: 'txn', value })),
  );
}

/** A cycle of `rw` edges. Each transaction finds its own key empty, and appends to the key of the next transaction. */
export function ring(size: number, keyOf: (i: number) => Scalar = (i) => `k${i}`): object[] {
  return together(
    ...Array.from({ length: size }, (_, i): Step[] => [
      ['r', keyOf(i), []],
      ['append', keyOf((i + 1) % size), 1],
    ]),
  );
}

/** Sequential transactions that are not part of any anomaly. */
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
