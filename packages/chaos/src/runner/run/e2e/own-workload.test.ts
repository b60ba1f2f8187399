import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Checkers } from '../../checkers/checkers-of.ts';
import { gen } from '../../generators/gen.ts';
import { judge, runWorkload } from '../load/run-workload.test.support.ts';
import { executeExperiment, type RunOptions, type RunOutcome } from '../run-experiment.ts';
import { checkExperiment } from '../setup/check-experiment.ts';
import type { Experiment } from '../setup/experiment.ts';
import { FakeCluster } from '../testing/fake-system.test.support.ts';

useVirtualTime();

const BASE: Experiment = {
  name: 'own',
  nodes: ['n1', 'n2', 'n3'],
  seed: 1,
  hasRaftLogs: false,
  workload: 'set',
  timeLimitSeconds: 0.1,
  quietMs: 0,
  concurrency: 2,
  ratePerSecond: 1e5,
  makeEnvironment: () => Promise.reject(new Error('not reached')),
  client: () => ({ invoke: () => ({ type: 'ok' }) }),
};

async function run(changes: Partial<Experiment>, options: Partial<RunOptions> = {}): Promise<RunOutcome> {
  const store = await mkdtemp(join(tmpdir(), 'seaworthy-store-'));
  const cluster = await FakeCluster.create();
  onTestFinished(async () => void (await Promise.all([cluster.remove(), rm(store, { recursive: true })])));
  const makeEnvironment = (): Promise<FakeCluster> => Promise.resolve(cluster);
  return await executeExperiment({ ...BASE, makeEnvironment, ...changes }, { store, ...options });
}

it('a run whose generator ends early is conclusive', async () => {
  const workload = {
    name: 'short',
    done: 'acknowledged' as const,
    generator: gen.limit(1, { f: 'lock' }),
    checker: () => [],
  };
  const { results } = await run({ workload: { ...workload, initial: { f: 'init' } } });
  expect(results).toMatchObject({ verdict: 'valid', reasons: [] });
});

it('a run ignores its final operations if it is interrupted partway through them', async () => {
  const interrupt = new AbortController();
  const pause = () => (interrupt.abort(), { waitMs: 1 });
  const { results } = await run(
    {
      concurrency: 1,
      workload: {
        name: 'cut',
        done: 'acknowledged',
        generator: [{ f: 'add' }],
        final: gen.phases([{ f: 'flush' }], pause, [{ f: 'list' }]),
        checker: (operations) => (operations.some(({ f }) => f === 'list') ? [] : ['all was lost.']),
      },
    },
    { signal: interrupt.signal },
  );
  expect(results.verdict).toBe('unknown');
});

it('a run announces a skipped fault at once', async () => {
  const interrupt = new AbortController();
  const nemesis: Experiment['nemesis'] = {
    names: [],
    run({ recorder }) {
      for (const status of ['skipped', 'installed'] as const) {
        const fault = {
          id: status,
          kind: 'own',
          nodes: [],
          description: '',
          status,
          reason: 'why',
          evidence: 'seen',
        };
        recorder.startFault(fault);
        recorder.stopFault(fault);
      }
      return Promise.resolve(interrupt.abort());
    },
  };
  let printed = '';
  const output = { isTerminal: false, columns: 80, write: (text: string) => void (printed += text) };
  const { results } = await run({ nemesis }, { output, signal: interrupt.signal });
  expect(printed).toContain('Skipped own: why');
  expect(results.recoveries).toEqual([]);
});

const READS = { name: 'reads', generator: { f: 'read' }, checker: () => [] };

it('a run blames a client that never returns the value of a read', async () => {
  const client = () => ({ invoke: () => ({ type: 'ok' as const, result: [1] }) });
  await expect(runWorkload(READS, client, 3)).rejects.toThrow('never returned a value for read');
});

async function judgeOneRead(checker: Checkers): Promise<unknown> {
  const { events } = await runWorkload(READS, () => ({ invoke: () => ({ type: 'ok', value: [2, 1] }) }), 1);
  return (await judge({ ...READS, checker }, events)).map(({ violations }) => violations);
}

it('a checker that sorts a result does not change it for the next checker', async () => {
  const sorts: Checkers = ([read]) => ((read?.result as number[]).sort(), []);
  const shows: Checkers = ([read]) => [JSON.stringify(read?.result)];
  expect(await judgeOneRead([sorts, shows])).toEqual([[], [{ sentence: '[2,1]' }]]);
});

it('every checker may report a violation as a sentence, or with whole operations', async () => {
  const finish = () => ({ verdict: 'invalid' as const, violations: ['a'] });
  expect(
    await judgeOneRead([
      { name: 'stream', start: () => ({ observe: () => undefined, finish }) },
      (operations) => ({ verdict: 'invalid', violations: [{ sentence: 'b', operations }] }),
    ]),
  ).toEqual([[{ sentence: 'a' }], [{ sentence: 'b', operations: [0] }]]);
});

it.each<[object, RegExp]>([
  [{ client: undefined }, /exactly one of client and makeClient, found neither/],
  [{ makeClient: () => undefined }, /found both/],
  [{ client: undefined, makeClient: () => undefined }, /set needs the option client/],
  [{ extraWorkloads: ['lokc'] }, /extraWorkloads: expected some of txn.*found \[ 'lokc' \]/],
  [{ besides: ['lokc'] }, /"besides" \(it was renamed to "extraWorkloads"\)/],
  [{ workload: 'txn' }, /txn needs makeClient/],
  [{ workload: { name: 'own' } }, /workload\.generator/],
])('an experiment is refused if client and workload do not fit: %#', (change, message) => {
  expect(() => checkExperiment({ ...BASE, ...change })).toThrow(message);
});
