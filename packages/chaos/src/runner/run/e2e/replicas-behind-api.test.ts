import { expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import { gen } from '../../generators/gen.ts';
import type { Json, Operation, Outcome } from '../../history/operation.ts';
import type { WorkloadDefinition } from '../../workloads/workload.ts';
import { workloads } from '../../workloads/workloads.ts';
import type { Experiment } from '../setup/experiment.ts';
import { faultAfter, runInMemory } from '../testing/memory-store.test.support.ts';
import { FakeCluster } from '../testing/fake-system.test.support.ts';

useVirtualTime();

/** Says how often the final phase has asked for `subject` before. It is -1 before that phase. */
type Turn = (subject: string) => number;

/** Runs a single API, so that the runner has no nodes to compare. */
async function runApi(workload: Experiment['workload'], answer: (operation: Operation, turn: Turn) => Json) {
  let turns: Map<string, number> | undefined;
  const turn: Turn = (subject) => turns?.set(subject, (turns.get(subject) ?? -1) + 1).get(subject) ?? -1;
  const invoke = (operation: Operation): Outcome => ({ type: 'ok', value: answer(operation, turn) });
  const cluster = await FakeCluster.create();
  Object.assign(cluster, { nodes: cluster.nodes.slice(0, 1) });
  const fault = faultAfter(100);
  const { results } = await runInMemory({
    workload,
    nodes: ['n1'],
    makeEnvironment: () => Promise.resolve(cluster),
    concurrency: 2,
    client: () => ({ invoke }),
    nemesis: {
      ...fault,
      run(context) {
        context.recorder.subscribe((event) => {
          if (event.process !== 'nemesis' && event.final === true) turns ??= new Map();
        });
        return fault.run(context);
      },
    },
  }).finally(() => cluster.remove());
  return results;
}

function runTags(isStale: (turn: number) => boolean, fields: Partial<WorkloadDefinition> = {}) {
  const tags: Json[] = [];
  const workload: WorkloadDefinition = {
    name: 'tags',
    done: 'acknowledged',
    generator: ({ unique }) => ({ f: 'add', value: unique() }),
    final: gen.phases([{ f: 'read' }]),
    checker(all) {
      const [read, ...others] = all.filter(({ final }) => final);
      return others.length === 0 && (read?.result as Json[]).length === tags.length ? [] : ['tags are lost.'];
    },
    ...fields,
  };
  return runApi(workload, ({ f, value = null }, turn) =>
    f === 'add' ? tags.push(value) : tags.slice(isStale(turn('')) ? 1 : 0),
  );
}

it("the last read of a test's own generator is repeated", async () => {
  expect((await runTags((turn) => turn % 5 === 4)).reasons).toEqual([
    expect.stringContaining('the final read had another answer'),
  ]);
});

it.each([-2, 3])('these repetitions accept a replica that catches up (stale read: %i)', async (stale) => {
  expect((await runTags((turn) => turn === stale)).verdict).toBe('valid');
});

it('the runner asks whether the final operation of a generator is a read', async () => {
  const { verdict, assumptions } = await runTags(() => false, { final: gen.phases([{ f: 'list' }]) });
  expect([verdict, assumptions?.map(({ code }) => code)]).toEqual(['unknown', ['undeclared_reads']]);
});

it.each([
  [true, 'invalid'],
  [false, 'valid'],
])('a queue has a replica that keeps a dequeued element: %s', async (keeps, verdict) => {
  const queues = new Map<Json, Json[]>();
  const kept = new Map<Json, Json>();
  const results = await runApi('queue', ({ f, key = '', value = null }, turn) => {
    const queue = queues.get(key) ?? [];
    queues.set(key, queue);
    if (f === 'enqueue') return queue.push(value);
    if (queue.length === 0) return keeps && turn(key) === 4 ? (kept.get(key) ?? null) : null;
    kept.set(key, queue[0] ?? null);
    return queue.shift() ?? null;
  });
  expect(results.verdict).toBe(verdict);
});

it.each([
  [true, 'invalid'],
  [false, 'valid'],
])('a log has a replica that lacks a message: %s', async (lacks, verdict) => {
  const logs = new Map<string, Json[]>();
  const results = await runApi(workloads.kafka(), ({ f, key = '', value = null }, turn) => {
    if (f === 'assign') return {};
    if (f === 'send') return (logs.set(key, [...(logs.get(key) ?? []), value]).get(key)?.length ?? 0) - 1;
    const recordsOf = (name: string, from: number): Json[] => {
      const isStale = lacks && turn(name) % 5 === 4;
      return (logs.get(name) ?? [])
        .map((message, offset) => [offset, message])
        .filter((_, offset) => offset >= from && !(isStale && offset === 1));
    };
    return Object.fromEntries(
      Object.entries(value as Record<string, number>).map(([name, from]) => [name, recordsOf(name, from)]),
    );
  });
  expect(results.verdict).toBe(verdict);
});
