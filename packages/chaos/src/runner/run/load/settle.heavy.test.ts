import { expect, it, vi } from 'vitest';

import { analyzeRun } from '../../../index.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Checkers } from '../../checkers/checkers-of.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json, Operation } from '../../history/operation.ts';
import { Recorder } from '../../history/recorder.ts';
import { assumedIn } from '../../verdict/describe-findings.ts';
import type { WorkloadDefinition } from '../../workloads/workload.ts';
import { clientOf, faultAfter, runInMemory } from '../testing/memory-store.test.support.ts';

useVirtualTime();

type Delay = (order: number) => number;

interface Shop extends Partial<WorkloadDefinition> {
  /** After how many milliseconds an order is charged. */
  readonly delayOf?: Delay;
  /** Whether a read goes to a replica that lacks order 7. It may also throw. */
  readonly isStale?: (read: Operation, node: string) => boolean;
  readonly isCompared?: boolean;
  /** The run is interrupted once it prints such a line. */
  readonly interruptAt?: RegExp;
}

function allAreCharged(all: readonly CompletedOperation[]): string[] {
  const answers = all
    .filter(({ final, type }) => final && type === 'ok')
    .map(({ result }) => result as Json[]);
  return all
    .filter(({ f, value }) => f === 'order' && !answers.every((charged) => charged.includes(value)))
    .map(({ value }) => `${Number(value)} is not charged.`);
}

const done: NonNullable<WorkloadDefinition['done']> = {
  ask: { f: 'read' },
  when: (charged, { value }) => (charged as Json[]).includes(value),
};
/** Shows every job as done, and so does not cover the shop's delays. */
const blind: typeof done = { ask: () => undefined, when: () => true };
const LOST = 'orders: 7 is not charged.';
const losesSeven: Delay = (order) => (order === 7 ? Infinity : 0);
const lastAreLate: Delay = (order) => (order > 30 ? 10_000 : 0);

/** The operation `drain` removes the orders that it returns. */
async function runShop({ delayOf = () => 0, isStale, isCompared = false, interruptAt, ...fields }: Shop) {
  const orders = new Map<number, number>();
  const client = clientOf((node, operation) => {
    if (operation.f === 'order') {
      orders.set(Number(operation.value), performance.now() + delayOf(Number(operation.value)));
      return { type: 'ok' };
    }
    const charged = [...orders].filter(([, at]) => at <= performance.now()).map(([order]) => order);
    if (operation.f === 'drain') for (const order of charged) orders.delete(order);
    return {
      type: 'ok',
      value: isStale?.(operation, node) ? charged.filter((order) => order !== 7) : charged,
    };
  });
  const workload: WorkloadDefinition = {
    name: 'orders',
    generator: ({ unique }) => ({ f: 'order', value: unique() }),
    final: { f: 'read' },
    done: blind,
    checker: (all) => allAreCharged(all),
    ...fields,
  };
  const [lines, interruption] = [[] as string[], new AbortController()];
  const write = (line: string): void => {
    lines.push(line);
    if (interruptAt?.test(line)) interruption.abort();
  };
  const outcome = await runInMemory(
    {
      workload,
      client,
      ratePerSecond: 20,
      quietMs: 1000,
      ...(!isCompared && { waive: ['convergence'] }),
      nemesis: faultAfter(20),
    },
    { signal: interruption.signal, output: { isTerminal: false, columns: 80, write } },
  );
  const seconds = (outcome.history.at(-1)?.time ?? Infinity) / 1e9;
  return { ...outcome, ...outcome.results, workload, lines, seconds };
}

it.each(['read', 'drain'])('`done` ends the wait for the last jobs before a final %s', async (f) => {
  const { reasons, seconds } = await runShop({
    delayOf: lastAreLate,
    final: { f },
    reads: ['read'],
    done,
    convergenceMs: 60_000,
  });
  expect(reasons).toEqual([]);
  expect(seconds).toBeLessThan(20);
});

it.each(['read', 'drain'])('only the job that never ends is missing from a final %s', async (f) => {
  const delayOf: Delay = (order) => (order === 40 ? Infinity : 500);
  expect((await runShop({ delayOf, final: { f }, done })).reasons).toEqual(['orders: 40 is not charged.']);
});

it.each<[string, Shop, string]>([
  ['no background work', { done: 'acknowledged' }, 'invalid'],
  ['time to settle', { done: 'acknowledged', convergenceMs: 6000 }, 'valid'],
  ['a `done` that does not cover the delay', {}, 'valid'],
])('a slow system is judged by what its test declares: %s', async (_, shop, verdict) => {
  const { results, folder, workload } = await runShop({ delayOf: lastAreLate, ...shop });
  expect(results.verdict).toBe(verdict);
  expect((await analyzeRun(folder, { workload })).results.reasons).toEqual(results.reasons);
});

it('the end of a run takes less than a second if the system has settled', async () => {
  const checker = vi.fn(allAreCharged);
  const { reasons, history, seconds } = await runShop({ done: 'acknowledged', checker });
  expect(reasons).toEqual([]);
  expect(seconds - (history.find(({ f }) => f === 'read')?.time ?? 0) / 1e9).toBeLessThan(1);
  expect(checker).toHaveBeenCalledOnce();
});

it.each([
  [2, 0],
  [2, 1],
  [5, 0],
  [5, 4],
])('a write that one in %i reads lacks is reported if read %i is the first of them', async (every, first) => {
  for (const shop of [{}, { done: 'acknowledged' }] as const) {
    let reads = 0;
    expect((await runShop({ ...shop, isStale: () => reads++ % every === first })).reasons).toEqual([LOST]);
  }
});

it('an API that alternates between two replicas cannot hide one of two final reads', async () => {
  let reads = 0;
  const final = ['a', 'b'].map((key) => ({ f: 'read', key }));
  const isStale = ({ key }: Operation): boolean => reads++ % 2 === 1 && key === 'a';
  expect((await runShop({ done: 'acknowledged', final, isStale })).reasons).toEqual([LOST]);
});

it('a final operation with an unusual name is repeated once the workload lists it as a read', async () => {
  let reads = 0;
  const shop: Shop = { done: 'acknowledged', final: { f: 'list' }, isStale: () => reads++ % 2 === 1 };
  const { results, folder, workload } = await runShop(shop);
  for (const { verdict, reasons } of [results, (await analyzeRun(folder, { workload })).results])
    expect([verdict, reasons]).toEqual([
      'unknown',
      [expect.stringContaining("`reads: ['read', 'get', 'list']`")],
    ]);
  expect((await runShop({ ...shop, reads: ['read', 'get', 'list'] })).reasons).toEqual([LOST]);
});

it('an open question is not printed beside a violation', async () => {
  const { results } = await runShop({ done: 'acknowledged', final: { f: 'list' }, delayOf: losesSeven });
  expect([results.reasons, results.assumptions?.length, assumedIn(results)]).toEqual([[LOST], 1, []]);
});

it.each([
  [1, [LOST]],
  [2, []],
])('a read that follows another final operation is repeated (%i: %j)', async (staleTurn, reasons) => {
  let [flushes, reads] = [0, 0];
  const { results, history, folder, workload } = await runShop({
    done: 'acknowledged',
    reads: ['read'],
    final: [{ f: 'flush' }, { f: 'read' }],
    isStale: ({ f }) => (f === 'flush' ? ++flushes < 0 : reads++ % 2 === staleTurn),
  });
  expect([results.reasons, flushes]).toEqual([reasons, 1]);
  expect(history.flatMap((one) => (one.type === 'ok' && one.final ? one.f : []))).toEqual(['flush', 'read']);
  expect((await analyzeRun(folder, { workload })).results.reasons).toEqual(reasons);
});

it('nodes that never agreed are reported even if a later round of reads has a new answer', async () => {
  const shop: Shop = { isCompared: true, convergenceMs: 1000, checker: () => [] };
  let reads = 0;
  const { reasons } = await runShop({
    ...shop,
    isStale: (_, node) => node === 'n3' || (++reads > 15 && node === 'n1'),
  });
  expect(reasons).toEqual([expect.stringContaining('the nodes never agreed')]);
});

it('the final reads pass once the replica that lacked a write has caught up', async () => {
  let [reads, caughtUpAt] = [0, Infinity];
  const isStale = (): boolean => {
    caughtUpAt = Math.min(caughtUpAt, performance.now() + 10_000);
    return reads++ % 2 === 1 && performance.now() < caughtUpAt;
  };
  const { reasons, remarks } = await runShop({ isStale });
  expect([reasons, remarks]).toEqual([[], [expect.stringContaining('needed time to settle')]]);
});

/** Refuses a read if `most` reads were served within `windowMs`. */
function limitedTo(most: number, windowMs: number): () => boolean {
  const times: number[] = [];
  return () => {
    if (times.filter((time) => performance.now() - time < windowMs).length >= most)
      throw new Error('too many requests');
    times.push(performance.now());
    return false;
  };
}

it.each([3, 30])('a slow system that serves %i reads a minute passes', async (most) => {
  expect((await runShop({ delayOf: () => 6000, isStale: limitedTo(most, 60_000) })).reasons).toEqual([]);
});

it.each<[string, typeof done]>([
  ['all jobs', done],
  ['each job', { ...done, ask: ({ value }) => ({ f: 'read', value }) }],
])('a system with a rate limit passes if `done` has one read for %s', async (_, asked) => {
  for (const most of [5, 30]) {
    const shop: Shop = { done: asked, delayOf: () => 6000, isStale: limitedTo(most, 60_000) };
    expect((await runShop(shop)).reasons).toEqual([]);
  }
});

it('a system that never repeats its answer is told about the repetitions', async () => {
  const { verdict, reasons } = await runShop({ isStale: limitedTo(1, Infinity) });
  expect([verdict, reasons]).toEqual(['unknown', [expect.stringContaining('when the runner repeated it')]]);
});

it('the runner keeps waiting while a backlog is shrinking, and shows the progress', async () => {
  for (const [shop, count] of [
    [{}, /settle \((\d+) violations, \d+ s left/],
    [{ done }, /get done \((\d+) not done, \d+ s left/],
  ] as const) {
    const { reasons, lines } = await runShop({ ...shop, delayOf: (order) => 1000 * order });
    expect(reasons).toEqual([]);
    expect(new Set(lines.flatMap((line) => count.exec(line)?.[1] ?? [])).size).toBeGreaterThan(3);
  }
});

/** Would report every order as lost if the run ended without a final read. */
const streaming: Checkers = {
  name: 'orders',
  start() {
    const open = new Set<Json>();
    return {
      observe(event) {
        if (event.type === 'ok' && event.f === 'order') open.add(event.value);
        if (event.type === 'ok' && event.final) for (const order of event.value as Json[]) open.delete(order);
      },
      finish: () => ({ verdict: open.size > 0 ? 'invalid' : 'valid', violations: [] }),
    };
  },
};

it.each<[string, Shop]>([
  ['for its checker', { interruptAt: /violations, / }],
  ['for a streaming checker', { interruptAt: /violation, /, checker: streaming }],
  ['for `done`', { interruptAt: /^ *waiting for accepted work/, done, checker: streaming }],
])('a run that is interrupted while it waits %s is UNKNOWN', async (_, shop) => {
  const { results, folder, workload } = await runShop({ delayOf: lastAreLate, ...shop });
  for (const { verdict, survival } of [results, (await analyzeRun(folder, { workload })).results]) {
    expect(verdict).toBe('unknown');
    expect(survival?.map(({ data }) => data)).not.toContain('violated');
  }
});

it('a checker is not called again while the final reads show nothing new', async () => {
  const checker = vi.fn(allAreCharged);
  expect((await runShop({ delayOf: losesSeven, checker })).verdict).toBe('invalid');
  expect(checker).toHaveBeenCalledOnce();
});

it('a checker that reports each violation only once cannot make a run VALID', async () => {
  const reported = new Set<string>();
  const checker: Checkers = (all) =>
    allAreCharged(all).filter((one) => !reported.has(one) && reported.add(one));
  const { verdict, reasons } = await runShop({
    delayOf: (order) => (order === 7 ? Infinity : 5000),
    checker,
  });
  expect([verdict, reasons[0]]).toEqual(['unknown', expect.stringContaining('must not keep state')]);
});

it.each([
  [1, 'valid'],
  [2, 'unknown'],
])(
  'a history that is too long for the memory needs equal answers (%i different ones: %s)',
  async (count, verdict) => {
    const isComplete = vi.spyOn(Recorder.prototype, 'isComplete', 'get').mockReturnValue(false);
    let reads = 0;
    const shop: Shop = { checker: () => [], isStale: () => reads++ % count === 1 };
    expect((await runShop(shop).finally(() => isComplete.mockRestore())).verdict).toBe(verdict);
  },
);
