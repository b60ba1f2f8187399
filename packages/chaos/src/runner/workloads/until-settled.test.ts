import { describe, expect, it } from 'vitest';

import { pauseFor } from '../../util/pause-for.ts';
import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import type { HistoryEvent } from '../history/event.ts';
import type { Operation, Outcome } from '../history/operation.ts';
import { GuardedCheck } from '../verdict/guarded-check.ts';
import { checkersOf } from '../checkers/checkers-of.ts';
import { gen } from '../generators/gen.ts';
import { runWorkload } from '../run/load/run-workload.test.support.ts';
import { MemoryStore } from '../run/testing/memory-store.test.support.ts';
import type { Workload } from './workload.ts';
import { workloads } from './workloads.ts';

useVirtualTime();

const OPERATIONS = 60;
const CONVERGENCE_MS = 2000;
const options = { convergenceMs: CONVERGENCE_MS };
const weak = { ...options, isolation: 'read-committed' } as const;
const ALL = {
  set: workloads.set({ ...options, keys: 1 }),
  log: workloads.log({ ...options, keys: 1 }),
  counter: workloads.counter({ ...options, keys: 1 }),
  bank: workloads.bank(options),
  'list-append': workloads['list-append'](weak),
  'rw-register': workloads['rw-register'](weak),
};

/** Whether a final read goes to the replica that has none of the writes. Reads count from 0, and time from the first one. */
type Route = (read: number, elapsedMs: number, operation: Operation) => boolean;

async function run(workload: Workload, isStale: Route, { count = OPERATIONS, readMs = 10 } = {}) {
  const [primary, replica] = [new MemoryStore(workload.name), new MemoryStore(workload.name)];
  const { signal } = new AbortController();
  let [performed, reads, begin] = [0, 0, 0];
  const invoke = async (operation: Operation): Promise<Outcome> => {
    if (operation.f === 'init') replica.apply(operation);
    if (operation.f === 'init' || performed++ < count) return primary.apply(operation);
    begin ||= performance.now();
    const store = isStale(reads++, performance.now() - begin, operation) ? replica : primary;
    await pauseFor(readMs, signal);
    return store.apply(operation);
  };
  const { events } = await runWorkload(workload, () => ({ invoke }), count, { concurrency: 1 });
  return { events, reads, verdict: await durabilityOf(workload, events) };
}

async function durabilityOf(
  workload: Workload,
  events: readonly HistoryEvent[],
): Promise<string | undefined> {
  const [checker] = [...(workload.rules ?? []), ...checkersOf(workload)];
  const check = checker && new GuardedCheck(checker, {});
  check?.observe(events);
  return (await check?.finish())?.verdict;
}

describe.each(Object.entries(ALL))('the final reads of %s', (_, workload) => {
  it.each<[string, Route]>([
    ['three of four', (read) => read % 4 !== 3],
    ['one of twenty', (read) => read % 20 === 0],
    ['none of the first, and then one of five', (read) => read % 5 === 4],
  ])('find a diverged replica that serves %s reads', async (_, route) => {
    expect((await run(workload, route)).verdict).toBe('invalid');
  });

  it('accept a replica that catches up just before the deadline', async () => {
    const lags: Route = (read, ms) => read % 2 === 0 && ms < CONVERGENCE_MS - 1;
    expect((await run(workload, lags)).verdict).toBe('valid');
  });

  it('end within a second if all their answers are right', async () => {
    const { events, verdict } = await run(workload, () => false);
    const times = events.flatMap(({ final, time }) => (final ? time / 1e6 : []));
    expect(Math.max(...times) - Math.min(...times)).toBeLessThan(1000);
    expect(verdict).toBe('valid');
  });

  it('pass without confirming reads in a history from an earlier release', async () => {
    const { events, reads } = await run(workload, (read) => read === 0);
    const confirmations = 49;
    expect(reads).toBeGreaterThan(confirmations);
    expect(await durabilityOf(workload, events.slice(0, -2 * confirmations))).toBe('valid');
  });
});

it.each([0, 1, 2, 3])(
  'an API that alternates between two replicas cannot hide key %i of four',
  async (stale) => {
    const generator = gen.limit(4, ({ unique }) => ({ f: 'add', key: `k${unique() - 1}`, value: 1 }));
    const route: Route = (read, _, { key }) => read % 2 === 1 && key === `k${stale}`;
    expect((await run({ ...ALL.set, generator }, route, { count: 4 })).verdict).toBe('invalid');
  },
);

it('the final reads finish in time even if each of many keys is stale on its first read', async () => {
  const read = new Set<unknown>();
  const generator = gen.limit(100, ({ unique }) => ({ f: 'add', key: `k${unique()}`, value: 1 }));
  const workload = { ...workloads.set({ convergenceMs: 40_000 }), generator };
  const isFirst: Route = (_, __, { key }) => read.size < read.add(key).size;
  const { verdict } = await run(workload, isFirst, { count: 100, readMs: 70 });
  expect(verdict).toBe('valid');
});
