import { readFile, writeFile } from 'node:fs/promises';

import { register, startingAt } from '@seaworthy/porcupine';
import { describe, expect, it, onTestFinished } from 'vitest';

import { analyzeRun } from '../../../seaworthy/system/analyze-run.ts';
import { checkRun } from '../../../seaworthy/system/check-run.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import { linearizable } from '../../checkers/linearizable.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { readHistoryFile } from '../../history/reader.ts';
import { TRUNCATED } from '../../history/reason.ts';
import { noteOf } from '../../history/run-notes.ts';
import type { Results } from '../../verdict/results.ts';
import type { Workload } from '../../workloads/workload.ts';
import { workloads } from '../../workloads/workloads.ts';
import type { RunOutcome } from '../run-experiment.ts';
import { judgeHistory } from '../storing/judge-history.ts';
import { FakeCluster } from '../testing/fake-system.test.support.ts';
import { clientOf, faultAfter, MemoryStore, runInMemory } from '../testing/memory-store.test.support.ts';

useVirtualTime();

const QUICK = { convergenceMs: 0 };
const WORKLOADS = [
  workloads.register(),
  workloads.set(QUICK),
  workloads.queue(QUICK),
  workloads.counter(QUICK),
  workloads.log(QUICK),
  workloads.lock(),
  workloads.bank(QUICK),
  workloads['unique-ids'](),
  workloads['list-append'](),
  workloads['rw-register'](),
];

function run(workload: Workload, forgets: boolean): Promise<RunOutcome> {
  const store = new MemoryStore(workload.name);
  const client = clientOf((_, operation) => store.apply(operation));
  return runInMemory({ workload, client, nemesis: faultAfter(400, () => forgets && store.forget()) });
}

/** The results of `analyze`, of `checkRun` and of `check`. */
async function judgeAgain({ folder }: RunOutcome): Promise<Pick<Results, 'verdict' | 'reasons'>[]> {
  const history = await readHistoryFile(folder.file('history'));
  const requirements = { nemeses: ['kill'], minOperations: 1 };
  const all = [
    (await analyzeRun(folder)).results,
    checkRun({
      history,
      logs: [],
      clocks: [],
      model: 'kv',
      demands: requirements,
      troubles: [],
      hasRaftLogs: false,
    }),
    ...(noteOf(history[0] as HistoryEvent)?.run === undefined ? [] : [await judgeHistory(history)]),
  ];
  return all.map(({ verdict, reasons }) => ({ verdict, reasons }));
}

async function rewrite(
  { folder, history }: RunOutcome,
  edit: (events: readonly HistoryEvent[]) => object[],
): Promise<void> {
  await writeFile(
    folder.file('history'),
    edit(history)
      .map((event) => `${JSON.stringify(event)}\n`)
      .join(''),
  );
}

/** Converts a history to the format of an older release, whose notes contain no information about the run. */
function asOfOlderRelease(history: readonly HistoryEvent[]): object[] {
  return history.slice(0, -1).map((event) => {
    const { kind, description } = noteOf(event) ?? {};
    return kind === 'phase' ? { ...event, value: { kind, description } } : event;
  });
}

describe('the live run, analyze, checkRun and check', () => {
  describe.each(WORKLOADS)('with the workload $name', (workload) => {
    it.each([
      ['valid', false],
      ['invalid', true],
    ])('agree on the verdict %s (the store loses all data in a fault: %s)', async (verdict, forgets) => {
      const outcome = await run(workload, forgets);
      const live = { verdict, reasons: outcome.results.reasons };
      expect(outcome.results).toMatchObject(live);
      expect(await judgeAgain(outcome)).toEqual([live, live, live]);
    });
  });

  it.each<[string, (events: readonly HistoryEvent[]) => object[]]>([
    ['its second half', (events) => events.slice(0, events.length >> 1)],
    ['its last line', (events) => events.slice(0, -1)],
    ['the events of one process', (events) => events.filter(({ process }) => process !== 4)],
    [
      'its second half, of an older release',
      (events) => asOfOlderRelease(events).slice(0, events.length >> 1),
    ],
  ])('never report an incomplete history as valid (missing: %s)', async (_, edit) => {
    const outcome = await run(workloads.register(), false);
    await rewrite(outcome, edit);
    const stored = await readFile(outcome.folder.file('results'), 'utf8');
    const [analyzed, ...others] = await judgeAgain(outcome);
    expect(analyzed?.reasons).toContain(TRUNCATED.message);
    for (const one of [analyzed, ...others]) expect(one?.verdict).not.toBe('valid');
    expect(await readFile(outcome.folder.file('results'), 'utf8')).toBe(stored);
  });
});

describe('analyze', () => {
  const fromZero = {
    ...workloads.register({ done: 'acknowledged' }),
    checker: linearizable(startingAt(register, 0)),
  };

  it('refuses a run whose custom checker only resembles the built-in checker', async () => {
    const { folder, results } = await run(fromZero, false);
    await expect(analyzeRun(folder)).rejects.toThrow('pass its test file as --test');
    expect(results.verdict).toBe('invalid');
    expect((await analyzeRun(folder, { workload: fromZero })).results.verdict).toBe('invalid');
  });

  it('refuses a run with its own checker even if an older release recorded that checker as built in', async () => {
    const outcome = await run(fromZero, false);
    const { isOwnWorkload: _, ...record } = outcome.experiment;
    await outcome.folder.writeJson('experiment', { ...record, workloadOptions: {} });
    await rewrite(outcome, asOfOlderRelease);
    await expect(analyzeRun(outcome.folder)).rejects.toThrow('pass its test file as --test');
  });

  it('keeps the verdict of an older run that recorded too little data for a rule', async () => {
    const store = new MemoryStore('lock');
    const client = clientOf((_, operation) => store.apply(operation));
    const outcome = await runInMemory({
      workload: workloads.lock(),
      client,
      concurrency: 1,
      nemesis: faultAfter(40),
    });
    expect(outcome.results.verdict).toBe('unknown');
    await rewrite(outcome, asOfOlderRelease);
    expect((await analyzeRun(outcome.folder)).results.verdict).toBe('valid');
  });
});

it('analyze does not check logs that the run did not check', async () => {
  const { folder, results } = await run(workloads['unique-ids'](), false);
  for (const node of ['n1', 'n2']) {
    const event = { type: 'role', role: 'leader', term: 1, leader: node };
    await writeFile(folder.logFile(node), `${JSON.stringify({ msg: 'raft', node, event })}\n`);
  }
  expect([results.verdict, (await analyzeRun(folder)).results.verdict]).toEqual(['valid', 'valid']);
});

it.each([
  [true, 'unknown'],
  [false, 'valid'],
])(
  'a run does not blame lost data on nodes that started with old data (data lost: %s, verdict: %s)',
  async (forgets, verdict) => {
    const [store, cluster] = [new MemoryStore('set'), await FakeCluster.create()];
    onTestFinished(() => cluster.remove());
    const outcome = await runInMemory({
      workload: workloads.set(QUICK),
      client: clientOf((_, operation) => store.apply(operation)),
      nemesis: faultAfter(400, () => forgets && store.forget()),
      makeEnvironment: async () =>
        Object.assign(cluster, { doubts: ['a service wrote to its copy of rows'] }),
    });
    for (const results of [outcome.results, ...(await judgeAgain(outcome))])
      expect(results.verdict).toBe(verdict);
  },
);
