import { expect, it } from 'vitest';

import { pauseFor } from '../../../util/pause-for.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Json, Operation, Outcome } from '../../history/operation.ts';
import { nemesis } from '../../nemesis/make-nemesis.ts';
import { workloads } from '../../workloads/workloads.ts';
import type { RunOutcome } from '../run-experiment.ts';
import type { Experiment } from '../setup/experiment.ts';
import { judgeHistory } from '../storing/judge-history.ts';
import { clientOf, MemoryStore } from '../testing/memory-store.test.support.ts';
import { run, type Cluster } from '../testing/scripted-cluster.test.support.ts';

useVirtualTime();

interface System {
  readonly answer: (operation: Operation) => Outcome;
  /** Called with the number of each kill, from 1. */
  readonly onKill?: (count: number) => void;
}

const KILLS: Partial<Experiment> = {
  workload: 'set',
  nemesis: nemesis({ faults: ['kill'] }),
  timeLimitSeconds: 60,
  isOpenEnded: false,
  concurrency: 3,
};

function runKills(
  system: System,
  fields: Partial<Experiment>,
  stopAtFirstViolation = true,
): Promise<RunOutcome> {
  let kills = 0;
  const setUp = (cluster: Cluster): void => {
    const kill = cluster.kill.bind(cluster);
    cluster.kill = (node) => kill(node).then(() => system.onKill?.(++kills));
  };
  return run(
    { setUp, stopAtFirstViolation },
    { ...KILLS, client: clientOf((_, operation) => system.answer(operation)), ...fields },
  );
}

/** The third kill removes the first element of the first key for `absentMs`. */
function losingOne(workload: string, absentMs = Infinity): System {
  const store = new MemoryStore(workload);
  const onKill = (count: number): void => {
    if (count !== 3) return;
    const list = [...store.lists.values()].find(({ length }) => length > 0) ?? [];
    const lost = list.splice(0, 1);
    if (absentMs < Infinity) void pauseFor(absentMs).then(() => list.unshift(...lost));
  };
  return { answer: (operation) => store.apply(operation), onKill };
}

function countRechecks(history: readonly HistoryEvent[]): number {
  return history.filter((event) => event.type === 'invoke' && event.comparison === 'recheck').length;
}

it.each(['set', 'counter'] as const)(
  'a long run of %s stops at the fault that has lost a write',
  async (workload) => {
    const { results, experiment, history } = await runKills(losingOne(workload), {
      workload,
      timeLimitSeconds: 900,
    });
    expect(results.causes?.map(({ code }) => code)).toEqual(['violation']);
    expect(results.faults.windows).toHaveLength(3);
    expect(results.faultsBeforeViolation).toEqual(results.faults.windows.map(({ id }) => id));
    expect(experiment.stoppedAtSeconds).toBeLessThan(60);
    expect((await judgeHistory(history)).reasons).toEqual(results.reasons);
  },
);

it.each(['log', 'list-append'] as const)(
  'a long run of %s stops when its first key is lost',
  async (workload) => {
    const store = new MemoryStore(workload);
    const onKill = (count: number): void => {
      if (count === 6) store.lists.delete([...store.lists].find(([, list]) => list.length > 0)?.[0] ?? null);
    };
    const { results } = await runKills(
      { answer: (operation) => store.apply(operation), onKill },
      { workload, timeLimitSeconds: 300, ratePerSecond: 20 },
    );
    expect(results.verdict).toBe('invalid');
    expect(results.faults.windows).toHaveLength(6);
  },
);

it('a loss is put down to the faults between the write and the first read that lacked it', async () => {
  const { results } = await runKills(losingOne('set'), {}, false);
  expect(results.faults.windows.length).toBeGreaterThan(6);
  expect(results.faultsBeforeViolation).toEqual(results.faults.windows.slice(0, 3).map(({ id }) => id));
});

it.each(['set', 'list-append'] as const)(
  'the reads of %s do not hide a loss in a store that they repair',
  async (workload) => {
    const store = new MemoryStore(workload);
    const usedAt = new Map<Json, number>();
    let kills = 0;
    const answer = (operation: Operation): Outcome => {
      const { f, key = '', value } = operation;
      for (const one of f === 'txn' ? (value as Json[][]).map(([, at = null]) => at) : [key])
        usedAt.set(one, kills);
      return store.apply(operation);
    };
    // Each kill empties one of the copies of a key, and any use of the key restores all of them.
    const onKill = (count: number): void => {
      kills = count;
      for (const [key, at] of usedAt) if (kills - at >= 6) store.lists.delete(key);
    };
    const { results } = await runKills({ answer, onKill }, { workload, ratePerSecond: 50 }, false);
    expect(results.verdict).toBe('invalid');
  },
);

it('a run resumes its faults once a missing write has appeared', async () => {
  const { results } = await runKills(losingOne('set', 17_000), {});
  expect(results.reasons).toEqual([]);
  expect(results.faults.windows.length).toBeGreaterThan(6);
});

it('a run that stopped its faults for a missing write is UNKNOWN if the write appears later', async () => {
  const { verdict, reasons } = (await runKills(losingOne('set', 28_000), {})).results;
  expect(verdict).toBe('unknown');
  expect(reasons).toContainEqual(expect.stringContaining("raise the workload's convergenceMs"));
});

it('a run continues its faults if one of the replicas behind a load balancer has the write', async () => {
  const [whole, lacking] = [new MemoryStore('set'), losingOne('set', 28_000)];
  let reads = 0;
  const answer = (operation: Operation): Outcome => {
    const [complete, outcome] = [whole.apply(operation), lacking.answer(operation)];
    // The first reads after the loss all miss the write, so that the faults are held.
    const differs = JSON.stringify(complete) !== JSON.stringify(outcome) && operation.f === 'read';
    return differs && ++reads > 6 && reads % 3 === 1 ? complete : outcome;
  };
  const { results } = await runKills({ ...lacking, answer }, {});
  expect(results.reasons).toEqual([]);
});

it('a run accepts lagging replicas behind a load balancer', async () => {
  const [primary, replica] = [new MemoryStore('set'), new MemoryStore('set')];
  let reads = 0;
  const answer = (operation: Operation): Outcome => {
    if (operation.f === 'read') return (++reads % 5 === 0 ? primary : replica).apply(operation);
    void pauseFor(10_000).then(() => replica.apply(operation));
    return primary.apply(operation);
  };
  const { results } = await runKills({ answer }, {});
  expect(results.reasons).toEqual([]);
  expect(results.faults.windows.at(-1)?.to).toBeLessThan(75e9);
});

it('a long run reads each key only a bounded number of times', async () => {
  const store = new MemoryStore('set');
  const { results, history } = await runKills(
    { answer: (operation) => store.apply(operation) },
    { workload: workloads.set({ operationsPerKey: 4 }), timeLimitSeconds: 120 },
  );
  expect(results.verdict).toBe('valid');
  expect(store.lists.size).toBeGreaterThan(200);
  expect(countRechecks(history)).toBeGreaterThan(store.lists.size / 4);
  expect(countRechecks(history)).toBeLessThan(store.lists.size / 2 + 25 * results.faults.windows.length);
});

it('a store without multi-key transactions passes if the test sets `maxSteps: 1`', async () => {
  const store = new MemoryStore('list-append');
  const invoke = async ({ f, value }: Operation): Promise<Outcome> => {
    const steps: Json[] = [];
    for (const step of value as Json[]) {
      if (steps.length > 0) await pauseFor(200);
      steps.push(...(store.apply({ f, value: [step] }).value as Json[]));
    }
    return { type: 'ok', value: steps };
  };
  const { results } = await run(
    {},
    {
      ...KILLS,
      workload: workloads['list-append']({ maxSteps: 1 }),
      client: () => ({ invoke }),
      timeLimitSeconds: 30,
      concurrency: 6,
      ratePerSecond: 50,
    },
  );
  expect(results.reasons).toEqual([]);
});
