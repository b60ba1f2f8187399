import { ISOLATION_LEVELS, partsOf } from '../../src/isolation/levels.ts';
import type { IsolationLevel } from '../../src/isolation/levels.ts';
import { TRANSACTION_MODELS } from '../../src/isolation/transaction.ts';
import type { TransactionModel } from '../../src/isolation/transaction.ts';
import { Rng } from '../../src/rng.test.support.ts';
import type { Faults } from './database.ts';
import { mutate } from './mutations.ts';
import { randomTransactions } from './random-transactions.ts';
import type { Recorded, RecordedHistory } from './recorded.ts';
import { Reference } from './reference.ts';
import { simulateAll } from './simulate.ts';

/** A history and, if a database without faults produced it, the isolation level that it is sure to satisfy. */
export interface SeededHistory extends RecordedHistory {
  readonly seed: number;
  readonly satisfies: IsolationLevel | undefined;
}

const FAULTS: readonly Faults[] = [{ unchecked: 0.7 }, { stale: 0.7 }, { lost: 0.2 }, { misreported: 0.2 }];

/** A history of two to six transactions: simulated, simulated with a fault, or random; some are mutated afterwards. */
export function smallHistory(model: TransactionModel, seed: number): SeededHistory {
  const rng = new Rng(Math.imul(seed, 0x9e3779b1) + TRANSACTION_MODELS.indexOf(model));
  for (;;) {
    const history = drawSmall(model, seed, rng);
    // Discard most of the histories that are valid at every level. They are the majority, and they test the least.
    if (rng.chance(0.2) || !new Reference(history).allows('strict-serializable')) return history;
  }
}

function drawSmall(model: TransactionModel, seed: number, rng: Rng): SeededHistory {
  const hasFinalReads = rng.chance(0.4);
  const shape = {
    model,
    transactions: rng.pick([2, 3, 4, 4, 5, 5, 6, 6]) - (hasFinalReads ? 1 : 0),
    sessions: 1 + rng.below(4),
    keys: rng.pick([1, 2, 2, 2, 3, 3, 4]),
    steps: 2 + rng.below(3),
    writesPerKey: Infinity,
    timeouts: rng.pick([0, 0, 0.15, 0.4]),
    hasFinalReads,
  };
  let satisfies: IsolationLevel | undefined;
  let transactions: Recorded[];
  if (rng.chance(0.5)) transactions = randomTransactions(shape, rng);
  else {
    const level = rng.pick(ISOLATION_LEVELS);
    const isFaulty = rng.chance(0.4);
    const database = { level: partsOf(level), lag: rng.below(5), faults: isFaulty ? rng.pick(FAULTS) : {} };
    transactions = simulateAll({ ...shape, ...database, overlap: 4 }, rng);
    if (!isFaulty) satisfies = level;
  }
  while (rng.chance(0.3)) {
    mutate(model, transactions, rng);
    satisfies = undefined;
  }
  const detail = rng.chance(0.8) ? 'invocations' : rng.pick(['processes', 'completions'] as const);
  return { seed, model, transactions, detail, hasCommitOrder: rng.chance(0.25), satisfies };
}

/**
 * A history of about `size` transactions from a simulated database, which sometimes has a fault. Successive seeds cycle
 * through the isolation levels.
 */
export function mediumHistory(model: TransactionModel, seed: number, size: number): SeededHistory {
  const rng = new Rng(Math.imul(seed, 0x85ebca6b) + TRANSACTION_MODELS.indexOf(model));
  const level = ISOLATION_LEVELS[seed % ISOLATION_LEVELS.length]!;
  const isFaulty = rng.chance(0.3);
  const isWide = rng.chance(0.15);
  const simulation = {
    model,
    level: partsOf(level),
    lag: rng.below(8),
    faults: isFaulty ? { [rng.pick(['unchecked', 'stale', 'lost', 'misreported'])]: 3 / size } : {},
    transactions: size,
    sessions: 2 + rng.below(rng.chance(0.15) ? 100 : 12),
    overlap: 1 + rng.below(5),
    keys: isWide ? 40 : 2 + rng.below(10),
    steps: isWide ? 40 : 2 + rng.below(6),
    writesPerKey: rng.pick([4, 16, 32, 100]),
    timeouts: rng.pick([0, 0.02, 0.2]),
    hasFinalReads: rng.chance(0.5),
  };
  const transactions = simulateAll(simulation, rng);
  // A coarse clock gives several commits the same number.
  const tick = rng.pick([1, 1, 10]);
  for (const each of transactions)
    if (each.commit !== undefined) each.commit = Math.floor(each.commit / tick);
  const satisfies = isFaulty ? undefined : level;
  return { seed, model, transactions, detail: 'invocations', hasCommitOrder: rng.chance(0.25), satisfies };
}
