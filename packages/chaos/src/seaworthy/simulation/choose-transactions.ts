import { SeededRandom } from '@seaworthy/core/testing';

import type { TransactionLoad } from './plan.ts';

/**
 * Draws the transaction load of a seed's plan. Two seeds in three get one. Uses its own random source, so that the rest
 * of the plan is unaffected.
 */
export function chooseTransactionLoad(seed: number): TransactionLoad | undefined {
  const random = new SeededRandom(seed ^ 0xad7a);
  if (random.chance(1 / 3)) return undefined;
  return {
    model: random.chance(0.75) ? 'list-append' : 'rw-register',
    clients: random.pick([3, 5]),
    operationsPerSecond: random.pick([15, 30]),
    keys: random.pick([2, 4]),
  };
}
