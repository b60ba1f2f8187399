import type { TransactionModel } from '../../src/isolation/transaction.ts';
import type { Rng } from '../../src/rng.test.support.ts';
import type { Recorded } from './recorded.ts';

const GARBAGE = 99;

/** Changes one thing in a history: a read, an outcome, a time or the reported commit order. */
export function mutate(model: TransactionModel, transactions: readonly Recorded[], rng: Rng): void {
  const transaction = rng.pick(transactions);
  switch (rng.below(8)) {
    case 0:
      if (transaction.return !== Infinity)
        transaction.outcome = rng.pick(['ok', 'fail', 'info', 'info'] as const);
      return;
    case 1:
      return moveSession(transactions, transaction.process, rng);
    case 2:
      // Two transactions may get the same commit number, and a transaction may have no commit number.
      if (rng.chance(0.3)) delete transaction.commit;
      else transaction.commit = rng.below(transactions.length + 1);
      return;
    default:
      return changeRead(model, transactions, rng);
  }
}

function moveSession(transactions: readonly Recorded[], process: number, rng: Rng): void {
  const span = Math.max(...transactions.map(({ call }) => Math.abs(call))) + 2;
  const shift = span * (2 * rng.next() - 1);
  for (const transaction of transactions) {
    if (transaction.process !== process) continue;
    transaction.call += shift;
    transaction.return += shift;
  }
}

function changeRead(model: TransactionModel, transactions: readonly Recorded[], rng: Rng): void {
  const reads = transactions.flatMap(({ outcome, steps }) =>
    steps.filter(({ isWrite }) => outcome === 'ok' && !isWrite),
  );
  if (reads.length === 0) return;
  const read = rng.pick(reads);
  const written = transactions
    .flatMap(({ steps }) => steps)
    .flatMap(({ isWrite, key, values }) => (isWrite && key === read.key ? values : []));
  const value = written.length === 0 || rng.chance(0.05) ? GARBAGE : rng.pick(written);
  if (model === 'rw-register') {
    read.values = rng.chance(0.25) ? [] : [value];
    return;
  }
  const { values } = read;
  const at = rng.below(values.length);
  const others = values.filter((other) => other !== value);
  read.values = rng.pick([
    values.slice(0, at),
    values.slice(0, -1),
    values.toSpliced(at, 1),
    [...others, value],
    others.toSpliced(at, 0, value),
    rng.chance(0.3) ? [...values, value] : [value],
  ]);
}
