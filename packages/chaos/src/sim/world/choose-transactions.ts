import { SeededRandom } from '@seaworthy/core/testing';

import type { TransactionLoad } from '../plan.ts';

/**
 * The transactions of a seed's plan; two seeds in three have some. Uses its own random source, so that the rest of the
 * plan is unaffected.
 */
export function chooseTransactionLoad(seed: number): TransactionLoad | undefined {
  const random = new SeededRandom(seed ^ 0xad7a);
  const model = random.pick([
    'list-append',
    'list-append',
    'list-append',
    'rw-register',
    undefined,
    undefined,
  ] as const);
  if (model === undefined) return undefined;
  return {
    model,
    clients: random.pick([3, 5]),
    operationsPerSecond: random.pick([15, 30]),
    keys: random.pick([2, 4]),
  };
}
