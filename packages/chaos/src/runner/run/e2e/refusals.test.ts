import { expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Outcome } from '../../history/operation.ts';
import type { Workload } from '../../workloads/workload.ts';
import { clientOf, faultAfter, runInMemory } from '../testing/memory-store.test.support.ts';

useVirtualTime();

type Fails = (count: number, node: string, hadFault: boolean) => boolean;
const declared = { refusals: { book: false } };

it.each<[string, string, Fails, Partial<Workload>]>([
  ['alone', 'valid', () => false, {}],
  ['that the workload declares', 'unknown', () => false, declared],
  ['beside followers that take no writes', 'valid', (_, node) => node !== 'n1', {}],
  ['beside failures that need no fault', 'unknown', (count) => count % 10 === 0, {}],
  ['beside failures since the fault', 'invalid', (count, _, hadFault) => hadFault && count % 4 === 0, {}],
  [
    'that are declared, beside such failures',
    'invalid',
    (count, _, hadFault) => hadFault && count % 4 === 0,
    declared,
  ],
])('refusals %s are %s', async (_, verdict, fails, fields) => {
  let [count, hadFault] = [0, false];
  const answer = (node: string): Outcome =>
    fails(++count, node, hadFault) ? { type: 'fail' } : { type: 'ok', value: count < 20 };
  const { results } = await runInMemory({
    workload: { name: 'seats', generator: { f: 'book', value: 1 }, checker: () => [], ...fields },
    client: clientOf(answer),
    nemesis: faultAfter(60, () => (hadFault = true)),
    ratePerSecond: 50,
    tolerates: 1,
  });
  expect(results.verdict, results.reasons.join()).toBe(verdict);
  expect(results.survival?.map(({ data }) => data)).toEqual(['safe']);
});
