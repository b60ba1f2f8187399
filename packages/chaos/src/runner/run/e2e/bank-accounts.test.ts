import { expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Json } from '../../history/operation.ts';
import { workloads } from '../../workloads/workloads.ts';
import type { Experiment } from '../setup/experiment.ts';
import { judgeHistory } from '../storing/judge-history.ts';
import { atIsolation } from '../storing/recorded-workload.ts';
import { clientOf, faultAfter, MemoryStore, runInMemory } from '../testing/memory-store.test.support.ts';

useVirtualTime();

const FIVE = { 0: 100, 1: 100, 2: 100, 3: 100, 4: 100 };

interface Bank extends Partial<Pick<Experiment, 'workload'>> {
  /** The accounts that the system creates, whatever `init` asks for. */
  readonly own?: Json;
  readonly strike?: (store: MemoryStore) => void;
}

/** Has 40 clients, for which five accounts are too few. */
async function runBank({ own, strike, workload = 'bank' }: Bank) {
  const store = new MemoryStore('bank');
  const { results, history } = await runInMemory({
    workload,
    concurrency: 40,
    client: clientOf((_, one) => store.apply(one.f === 'init' && own ? { ...one, value: own } : one)),
    nemesis: faultAfter(400, () => strike?.(store)),
  });
  expect((await judgeHistory(history)).reasons).toEqual(results.reasons);
  return { ...results, balances: Object.values(store.balances) };
}

it.each([{}, { workload: atIsolation(workloads.bank(), 'serializable', '') }])(
  'a bank without the option `accounts` gets as many as its run needs, and uses them (%#)',
  async (bank) => {
    const { reasons, balances } = await runBank(bank);
    expect(reasons).toEqual([]);
    expect(balances).toHaveLength(22);
    expect(balances.slice(5).some((balance) => balance !== 100)).toBe(true);
  },
);

it('a system that creates five accounts by itself is tested with these', async () => {
  const { reasons, balances } = await runBank({ own: FIVE });
  expect(reasons).toEqual([]);
  expect(balances).toHaveLength(5);
});

it.each<[string, Bank, RegExp]>([
  ['its transfers', { strike: (store) => store.forget() }, /transfers were lost/],
  [
    'the transfers of its own accounts',
    { own: FIVE, strike: (store) => store.forget() },
    /transfers were lost/,
  ],
  ['the further accounts', { strike: (store) => (store.balances = { ...FIVE }) }, /lacks the account/],
])('such a bank must not lose %s', async (_, bank, reason) => {
  expect((await runBank(bank)).reasons.join()).toMatch(reason);
});
