import { expect, it, vi } from 'vitest';

import { analyzeRun } from '../../../index.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Checkers } from '../../checkers/checkers-of.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json } from '../../history/operation.ts';
import type { Done, WorkloadDefinition } from '../../workloads/workload.ts';
import { clientOf, faultAfter, runInMemory } from '../testing/memory-store.test.support.ts';

useVirtualTime();

/** Shows no job as unfinished, so that only the final operations notice late work. */
const done: Done = { ask: () => undefined, when: () => true };

type Delay = (order: number) => number;

function allAreCharged(all: readonly CompletedOperation[]): string[] {
  const answer = all.find(({ final }) => final)?.result as Json[] | { orders: Json[] };
  const charged = Array.isArray(answer) ? answer : answer.orders;
  return [
    ...all
      .filter((one) => one.f === 'order' && !charged.includes(one.value))
      .map(({ value }) => `${Number(value)} is not charged.`),
    ...(new Set(charged).size < charged.length ? ['an order is listed twice.'] : []),
  ];
}

/**
 * A shop that charges each order after `delayOf` milliseconds. The operations `drain` and `export` remove the orders
 * that they return.
 */
async function runShop(
  delayOf: Delay,
  f = 'read',
  checker: Checkers = [(all) => allAreCharged(all)],
  fields: Partial<WorkloadDefinition> = {},
  { strict = false, isStale = (): boolean => false, isCompared = true } = {},
) {
  const orders = new Map<number, number>();
  const client = clientOf((_, operation) => {
    if (operation.f === 'order') {
      orders.set(Number(operation.value), performance.now() + delayOf(Number(operation.value)));
      return { type: 'ok' };
    }
    const charged = [...orders].filter(([, at]) => at <= performance.now()).map(([order]) => order);
    if (isStale()) return { type: 'ok', value: charged.filter((order) => order !== 7) };
    if (f === 'drain' || f === 'export') for (const order of charged) orders.delete(order);
    return { type: 'ok', value: f === 'export' ? { isComplete: true, orders: charged } : charged };
  });
  const workload: WorkloadDefinition = {
    name: 'orders',
    generator: ({ unique }) => ({ f: 'order', value: unique() }),
    final: { f },
    done,
    checker,
    ...fields,
  };
  const outcome = await runInMemory({
    workload,
    client,
    ratePerSecond: 20,
    quietMs: 1000,
    strict,
    ...(!isCompared && { waive: ['convergence'] }),
    nemesis: faultAfter(20),
  });
  return { ...outcome, workload };
}

async function reasonsOf(...shop: Parameters<typeof runShop>): Promise<readonly string[]> {
  return (await runShop(...shop)).results.reasons;
}

const losesSeven: Delay = (order) => (order === 7 ? Infinity : 0);

it.each(['read', 'audit', 'drain'])(
  'the runner waits for the last jobs if the final operation is %s',
  async (f) => {
    expect(await reasonsOf(() => 10_000, f)).toEqual([]);
    const { results, folder, workload } = await runShop((order) => (order > 30 ? 10_000 : 0), f);
    expect(results.reasons).toEqual([]);
    expect((await analyzeRun(folder, { workload })).results.reasons).toEqual([]);
  },
);

it.each<[string, string, Partial<WorkloadDefinition>]>([
  ['convergenceMs', 'valid', { done: 'acknowledged', convergenceMs: 6000 }],
  ['`done`', 'valid', { done }],
  ['that it has no background work', 'invalid', { done: 'acknowledged' }],
])('a strict test of a slow system is judged by what it declares: %s (%s)', async (_, verdict, fields) => {
  const { results, folder, workload } = await runShop(() => 10_000, 'read', undefined, fields, {
    strict: true,
  });
  expect(results.verdict).toBe(verdict);
  const { reasons, assumptions } = results;
  expect((await analyzeRun(folder, { workload })).results).toMatchObject({ reasons, assumptions });
});

it.each([2, 4, 5])('the runner reports a write that is missing from one in %i final reads', async (every) => {
  let reads = 0;
  const fields = { reads: ['read'] };
  const isStale = (): boolean => reads++ % every === 0;
  const { results } = await runShop(() => 0, 'read', undefined, fields, { isStale, isCompared: false });
  expect(results.reasons).toEqual(['orders: 7 is not charged.']);
});

it('the runner reports a write that is sometimes missing from final operations that are not declared as reads', async () => {
  let reads = 0;
  const { results } = await runShop(() => 0, 'audit', undefined, {}, { isStale: () => ++reads % 3 > 0 });
  expect(results.reasons).toEqual(['orders: 7 is not charged.']);
});

it('the runner accepts the final reads once the replica that lacked a write has caught up', async () => {
  let [reads, caughtUpAt] = [0, Infinity];
  const isStale = (): boolean => {
    caughtUpAt = Math.min(caughtUpAt, performance.now() + 10_000);
    return reads++ % 2 === 0 && performance.now() < caughtUpAt;
  };
  expect(await reasonsOf(() => 0, 'read', undefined, {}, { isStale, isCompared: false })).toEqual([]);
});

it.each([
  ['more than the first', [1, 3]],
  ['something after an empty first one', [0, 3]],
])('the runner joins the results of two drain rounds (the second round returns %s)', async (_, sizes) => {
  const orders: Json[] = [];
  const { results } = await runInMemory({
    workload: {
      name: 'orders',
      generator: ({ unique }) => ({ f: 'order', value: unique() }),
      final: { f: 'drain' },
      done,
      checker: allAreCharged,
    },
    client: clientOf((__, { f, value = null }) => ({
      type: 'ok',
      value: f === 'order' ? orders.push(value) : orders.splice(0, sizes.shift() ?? Infinity),
    })),
    ratePerSecond: 20,
    nemesis: faultAfter(20),
  });
  expect(results.reasons).toEqual([]);
});

it('a drain whose results cannot be joined needs convergenceMs', async () => {
  const late: Delay = (order) => (order > 30 ? 10_000 : 0);
  const { results } = await runShop(late, 'export');
  expect([results.verdict, results.causes?.[0]?.code]).toEqual(['unknown', 'unsettled']);
  expect(await reasonsOf(late, 'export', undefined, { convergenceMs: 15_000 })).toEqual([]);
});

it.each(['read', 'audit', 'drain'])(
  'the runner does not call a checker again if repeating the final %s shows nothing new',
  async (f) => {
    const checker = vi.fn(allAreCharged);
    expect((await runShop(losesSeven, f, checker)).results.verdict).toBe('invalid');
    expect(checker).toHaveBeenCalledOnce();
  },
);

it('a run is inconclusive if its checker gives different answers for the same history while the system settles', async () => {
  const answers = [['1 was charged twice.'], ['2 is not charged.']];
  const { results, history } = await runShop(() => 5000, 'read', [() => answers.shift() ?? []]);
  expect([results.verdict, results.reasons]).toEqual([
    'unknown',
    [expect.stringContaining("raise the workload's convergenceMs"), 'orders: 1 was charged twice.'],
  ]);
  const finals = history.filter((event) => event.type === 'ok' && event.final === true);
  expect(finals.map(({ value }) => value)).toEqual([[]]);
});

it('a violation from one checker counts even if another checker gives inconsistent answers', async () => {
  let calls = 0;
  const erratic = (): string[] => (calls++ === 0 ? [] : ['this was seen before.']);
  const late: Delay = (order) => (order === 7 ? Infinity : 5000);
  const { results } = await runShop(late, 'read', [allAreCharged, erratic]);
  expect([results.verdict, results.reasons]).toEqual(['invalid', ['allAreCharged: 7 is not charged.']]);
});

it("the reads that confirm a late answer do not exceed the test's rate", async () => {
  const { history } = await runShop(() => 5000, 'read', undefined, {}, { isCompared: false });
  const times = history.flatMap(({ f, type, time }) => (f === 'read' && type === 'invoke' ? time / 1e6 : []));
  expect(times.length).toBeGreaterThan(50);
  expect(Math.min(...times.slice(1).map((time, at) => time - (times[at] ?? 0)))).toBeGreaterThan(49);
});

it('the runner keeps waiting while a backlog is shrinking', async () => {
  expect(await reasonsOf((order) => 1000 * order)).toEqual([]);
});

it.each(['read', 'audit', 'drain', 'export'])(
  'only the job that never ends is reported if the final operation is %s',
  async (f) => {
    expect(await reasonsOf((order) => (order === 7 ? Infinity : 500), f)).toEqual([
      'orders: 7 is not charged.',
    ]);
  },
);

it.each(['read', 'audit', 'drain', 'export'])(
  'the runner does not wait for a system that has settled before the final %s',
  async (f) => {
    const { results, history } = await runShop(() => 0, f);
    expect(results.reasons).toEqual([]);
    expect((history.at(-1)?.time ?? Infinity) / 1e9).toBeLessThan(8);
  },
);

it.each(['read', 'drain'])(
  'the runner calls a checker only once if the checker accepts the first %s',
  async (f) => {
    const calls: string[] = [];
    const judge = (): string[] => (calls.push('function'), []);
    const finish = () => (calls.push('finish'), { verdict: 'valid' as const });
    const streaming = { name: 'streaming', start: () => (calls.push('start'), { observe() {}, finish }) };
    expect(await reasonsOf(() => 0, f, [judge, streaming])).toEqual([]);
    expect(calls).toEqual(['start', 'function', 'finish']);
  },
);

it('the runner keeps the first report of a stateful checker', async () => {
  const reported = new Set<string>();
  const forgets: Checkers = [
    (all) => allAreCharged(all).filter((one) => !reported.has(one) && reported.add(one)),
  ];
  expect(await reasonsOf(losesSeven, 'read', forgets)).toEqual(['orders: 7 is not charged.']);
  const found: string[] = [];
  const collects: Checkers = [(all) => (found.push(...allAreCharged(all)), found)];
  expect(await reasonsOf(losesSeven, 'read', collects)).toEqual(['orders: 7 is not charged.']);
});
