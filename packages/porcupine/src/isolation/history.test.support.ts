import { readTransactions } from './read/read-transactions.ts';
import type { TransactionHistory } from './transaction-history.ts';
import type { Step, TransactionModel } from './transaction.ts';

/**
 * Builds a history in which each transaction completes before the next begins. Transaction `n` is named `T(2n)`.
 *
 * The steps are written as `x+1` (append), `x=1` (write), and `x:1,2` or `x:` (read). They may be preceded by an
 * outcome (`fail` or `info`), a process (`p1`), and a commit number (`@5`). By default, each transaction has its own
 * process.
 */
export function sequential(model: TransactionModel, ...transactions: string[]): TransactionHistory {
  const events = transactions.flatMap((text, position) => {
    const words = text.split(' ');
    const numberAfter = (mark: string): number | undefined => {
      const word = words.find((candidate) => new RegExp(`^${mark}\\d+$`).test(candidate));
      return word === undefined ? undefined : Number(word.slice(1));
    };
    const process = numberAfter('p') ?? 100 + position;
    const type = words.find((word) => word === 'fail' || word === 'info') ?? 'ok';
    const value = words.filter((word) => /[+=:]/.test(word)).map((word) => stepOf(model, word));
    return [
      { process, type: 'invoke', value },
      { process, type, value, commit: numberAfter('@') },
    ];
  });
  return readTransactions(events, { model, commitOrder: 'commit', requireCommitOrder: false });
}

function stepOf(model: TransactionModel, word: string): Step {
  const [key, mark, rest] = word.split(/([+=:])/) as [string, string, string];
  if (mark !== ':') return [mark === '+' ? 'append' : 'w', key, Number(rest)];
  const values = rest === '' ? [] : rest.split(',').map(Number);
  return ['r', key, model === 'list-append' ? values : (values[0] ?? null)];
}
