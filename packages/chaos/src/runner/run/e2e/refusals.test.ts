import { expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Json, Outcome } from '../../history/operation.ts';
import type { Workload } from '../../workloads/workload.ts';
import { workloads } from '../../workloads/workloads.ts';
import { clientOf, faultAfter, runInMemory } from '../testing/memory-store.test.support.ts';

useVirtualTime();

type Fails = (count: number, node: string, hadFault: boolean) => boolean;
const none = { refusals: {} };
const declared = { refusals: { book: false } };

it.each<[string, (count: number) => Json, Partial<Workload>, string[]]>([
  ['false after true', (count) => count < 20, {}, ['undeclared_refusals']],
  ['a word of its own', (count) => (count < 20 ? 'booked' : 'sold out'), {}, ['undeclared_refusals']],
  ['an object of its own', (count) => ({ ok: count < 20 }), {}, ['undeclared_refusals']],
  ['a word that is declared to be no refusal', (count) => (count < 20 ? 'created' : 'updated'), declared, []],
  ['a word in a system that never refuses', (count) => (count < 20 ? 'created' : 'updated'), none, []],
  ['false in a system that never refuses', (count) => count < 20, none, []],
  ['the same as ever', () => 'booked', {}, []],
  ['a new number each time', (count) => count, {}, []],
  ['true and false in turn', (count) => count % 2 === 0, {}, []],
])(
  'a run decides whether the answers to its last writes are undeclared refusals: %s',
  async (_, answerTo, fields, codes) => {
    let count = 0;
    const { results } = await runInMemory({
      workload: {
        name: 'seats',
        done: 'acknowledged',
        generator: { f: 'book', value: 1 },
        checker: () => [],
        ...fields,
      },
      client: clientOf(() => ({ type: 'ok', value: answerTo(++count) })),
      nemesis: faultAfter(60),
      ratePerSecond: 50,
    });
    expect(results.assumptions?.map(({ code }) => code)).toEqual(codes);
    expect(results.verdict).toBe(codes.length > 0 ? 'unknown' : 'valid');
  },
);

it('the refusals that a test inherits from a built-in workload say nothing about its own functions', async () => {
  let count = 0;
  const { results } = await runInMemory({
    workload: { ...workloads.queue({ done: 'acknowledged' }), generator: { f: 'book', value: 1 } },
    client: clientOf((_, { f }) => ({ type: 'ok', value: f === 'book' ? ++count < 20 : null })),
    nemesis: faultAfter(60),
    ratePerSecond: 50,
  });
  expect(results.reasons[0]).toMatch(/`refusals: { book: false }`.*never refuses.*`refusals: {}`/);
});

it.each<[string, string, Fails, Partial<Workload>]>([
  ['and nothing else', 'valid', () => false, {}],
  ['that the workload declares', 'unknown', () => false, declared],
  ['beside followers that take no writes', 'valid', (_, node) => node !== 'n1', {}],
  ['beside failures that need no fault', 'unknown', (count) => count % 10 === 0, {}],
  ['beside failures since the fault', 'invalid', (count, _, hadFault) => hadFault && count % 4 === 0, {}],
  [
    'that are declared, beside failures since the fault',
    'invalid',
    (count, _, hadFault) => hadFault && count % 4 === 0,
    declared,
  ],
])(
  'a run that ends with refused writes gets the right verdict: refusals %s (%s)',
  async (_, verdict, fails, fields) => {
    let [count, hadFault] = [0, false];
    const answer = (node: string): Outcome =>
      fails(++count, node, hadFault) ? { type: 'fail' } : { type: 'ok', value: count < 20 };
    const { results } = await runInMemory({
      workload: {
        name: 'seats',
        done: 'acknowledged',
        generator: { f: 'book', value: 1 },
        checker: () => [],
        ...fields,
      },
      client: clientOf(answer),
      nemesis: faultAfter(60, () => (hadFault = true)),
      ratePerSecond: 50,
      tolerates: 1,
      strict: false,
    });
    expect(results.verdict, results.reasons.join()).toBe(verdict);
    expect(results.survival?.map(({ data }) => data)).toEqual(['safe']);
  },
);
