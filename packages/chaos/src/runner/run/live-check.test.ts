import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { analyzeRun } from '../../seaworthy/system/analyze-run.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Checker } from '../checkers/checker.ts';
import type { Nemesis } from '../nemesis/interface/nemesis.ts';
import type { WorkloadDefinition } from '../workloads/workload.ts';
import { workloads } from '../workloads/workloads.ts';
import { summarize } from './output/summary.ts';
import { executeExperiment } from './run-experiment.ts';
import type { Experiment } from './setup/experiment.ts';
import { recordOfWorkload } from './storing/recorded-workload.ts';
import { FakeCluster } from './testing/fake-system.test.support.ts';

useVirtualTime();

let store: string;
let cluster: FakeCluster;

beforeEach(async () => {
  store = await mkdtemp(join(tmpdir(), 'seaworthy-store-'));
  cluster = await FakeCluster.create();
  Object.assign(cluster.system, { leadership: 'none' });
});

afterEach(async () => {
  await cluster.remove();
  await rm(store, { recursive: true });
});

/** Holds one fault until the main phase ends. */
const nemesis: Nemesis = {
  names: ['slow'],
  async run({ recorder, signal }) {
    const fault = { id: 'f', kind: 'slow', nodes: [], description: 'slow', evidence: 'seen' };
    recorder.startFault({ ...fault, status: 'installed' });
    await pauseFor(3_600_000, signal);
    recorder.stopFault({ ...fault, status: 'installed' });
  },
};

/** An experiment that lasts an hour, with a system that answers every operation with the same object. */
function experiment(workload: WorkloadDefinition): Experiment {
  return {
    name: 'own',
    nodes: ['n1', 'n2', 'n3'],
    workload,
    nemesis,
    seed: 1,
    hasRaftLogs: false,
    timeLimitSeconds: 3600,
    concurrency: 2,
    ratePerSecond: 100,
    makeEnvironment: () => Promise.resolve(cluster),
    client: () => ({ invoke: () => Promise.resolve({ type: 'ok', value: { id: 1 } }) }),
  };
}

const noAnswers: Checker = {
  name: 'silence',
  start() {
    const answered: number[] = [];
    const open = new Map<unknown, number>();
    return {
      observe({ type, process, index }) {
        if (type === 'invoke') open.set(process, index);
        if (type === 'ok') answered.push(open.get(process) ?? -1);
      },
      isViolated: () => answered.length > 0,
      finish: () => ({
        verdict: 'invalid',
        violations: [{ sentence: 'It answered.', operations: answered }],
      }),
    };
  },
};

describe('a run of a custom workload', () => {
  it('stops at the first violation and reports the result of every checker', async () => {
    const workload: WorkloadDefinition = {
      name: 'ask',
      done: 'acknowledged',
      generator: { f: 'ask' },
      checker: [noAnswers, () => []],
      describe: ({ result }) => `asked, got ${JSON.stringify(result)}`,
    };
    const outcome = await executeExperiment(experiment(workload), { store, stopAtFirstViolation: true });
    const { folder, results } = outcome;
    expect(results).toMatchObject({
      verdict: 'invalid',
      reasons: ['silence: It answered. Seen on n1 after: slow at 0 ms.'],
    });
    expect(results.checks.map(({ verdict }) => verdict)).toEqual(['invalid', 'valid']);
    expect(results.faults.windows[0]?.to).not.toBeNull();
    expect(results.firstViolationSeconds).toBeGreaterThan(0);
    expect(results.memory?.peakRssBytes).toBeGreaterThan(0);
    expect([...folder.history()]).toEqual(outcome.history);
    expect(await readFile(folder.file('report'), 'utf8')).toContain('asked, got {\\"id\\":1}');
    expect(summarize(outcome.experiment, results, '')).not.toMatch(/leader|term\b|Raft|model|lineariz/i);

    await expect(analyzeRun(folder)).rejects.toThrow(
      /ask is not built in.*analyzeRun\(folder, \{ workload \}\)/,
    );
    const { verdict, reasons, firstViolationSeconds } = results;
    expect((await analyzeRun(folder, { workload })).results).toMatchObject({
      verdict,
      reasons,
      firstViolationSeconds,
    });
    const lenient = await analyzeRun(folder, { workload: { ...workload, checker: () => [] } });
    expect(lenient.results.verdict).toBe('unknown');
  });

  it('ends at once, without a verdict, when a checker throws', async () => {
    const observe = (): never => {
      throw new Error('oops');
    };
    const checker: Checker = { name: 'mine', start: () => ({ ...noAnswers.start(), observe }) };
    const run = executeExperiment(
      experiment({ name: 'ask', done: 'acknowledged', generator: { f: 'ask' }, checker }),
      { store },
    );
    await expect(run).rejects.toMatchObject({
      code: 'bad_test',
      message: expect.stringMatching(/mine.*oops/) as string,
    });
    expect(cluster.calls).toEqual(['start', 'stop']);
    expect(existsSync(join(store, 'latest', 'results.json'))).toBe(false);
  });

  it('is recorded as custom if it replaces the checkers of a built-in workload', () => {
    const set = workloads.set({ consistency: 'linearizable' });
    expect(recordOfWorkload(set)).toMatchObject({ workloadOptions: { consistency: 'linearizable' } });
    expect(recordOfWorkload({ ...set, checker: () => [] })).toMatchObject({ isOwnWorkload: true });
  });
});
