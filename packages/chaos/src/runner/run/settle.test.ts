import { expect, it } from 'vitest';

import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Json } from '../history/operation.ts';
import type { Workload } from '../workloads/workload.ts';
import { clientOf, faultAfter, runInMemory } from './memory-store.test.support.ts';

useVirtualTime();

/** A shop that charges each order after `delayOf` milliseconds. */
async function reasonsOf(delayOf: (order: number) => number, f = 'read'): Promise<readonly string[]> {
  const orders = new Map<number, number>();
  const client = clientOf((_, operation) => {
    if (operation.f === 'order')
      orders.set(Number(operation.value), performance.now() + delayOf(Number(operation.value)));
    return {
      type: 'ok',
      value: [...orders].filter(([, at]) => at <= performance.now()).map(([order]) => order),
    };
  });
  const workload: Workload = {
    name: 'orders',
    generator: ({ unique }) => ({ f: 'order', value: unique() }),
    final: { f },
    checker(all) {
      const charged = all.find(({ final }) => final)?.result as Json[];
      return all
        .filter((one) => one.f === 'order' && !charged.includes(one.value))
        .map(({ value }) => `${Number(value)} is not charged.`);
    },
  };
  return (await runInMemory({ workload, client, ratePerSecond: 20, quietMs: 1000, nemesis: faultAfter(20) }))
    .results.reasons;
}

it('waits for the last jobs, also if the final operation is not known to be a read', async () => {
  expect(await reasonsOf(() => 10_000)).toEqual([]);
  expect(await reasonsOf(() => 10_000, 'audit')).toEqual([]);
});

it('waits longer while a backlog shrinks', async () => {
  expect(await reasonsOf((order) => 1000 * order)).toEqual([]);
});

it('reports a job that never ends', async () => {
  expect(await reasonsOf((order) => (order === 7 ? Infinity : 1000))).toEqual(['orders: 7 is not charged.']);
});
