import { mkdtemp, readdir, readFile, readlink, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { analyzeRun } from '../../seaworthy/system/analyze-run.ts';
import { checkRaftLogs } from '../../seaworthy/system/raft-log/invariants.ts';
import { runExperiment } from '../../seaworthy/system/run-experiment.ts';
import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import { readHistoryFile } from '../history/reader.ts';
import type { Output } from './output/progress.ts';
import { summarize } from './output/summary.ts';
import { executeExperiment } from './run-experiment.ts';
import type { Experiment } from './setup/experiment.ts';
import { RunFolder } from './storing/run-folder.ts';
import { FakeClient, FakeCluster, killTheLeader } from './testing/fake-system.test.support.ts';

useVirtualTime();

let store: string;
let cluster: FakeCluster;

/** Runs an experiment in the way that a test file runs `seaworthyServer`. */
const withOwnLogCheck: typeof runExperiment = (given, options) => {
  Object.assign(cluster.system, { checkLogs: checkRaftLogs });
  return executeExperiment(given, options);
};

beforeEach(async () => {
  store = await mkdtemp(join(tmpdir(), 'seaworthy-store-'));
  cluster = await FakeCluster.create();
});

afterEach(async () => {
  await cluster.remove();
  await rm(store, { recursive: true });
});

function experiment(more: Partial<Experiment> = {}): Experiment {
  return {
    name: 'fake',
    nodes: ['n1', 'n2', 'n3'],
    makeEnvironment: () => Promise.resolve(cluster),
    makeClient: () => new FakeClient(cluster),
    workload: 'kv',
    nemesis: killTheLeader,
    seed: 7,
    timeLimitSeconds: 0.7,
    concurrency: 6,
    ratePerSecond: 600,
    quietMs: 50,
    keys: 3,
    minOperations: 50,
    ...more,
  };
}

function collect(): { output: Output; text: () => string } {
  const written: string[] = [];
  return {
    output: { isTerminal: false, columns: 80, write: (text) => written.push(text) },
    text: () => written.join(''),
  };
}

describe('runExperiment', () => {
  it.each([
    [
      { workload: 'kvs' },
      /workload: expected one of kv, register, txn, watch, lease, lock, set, .*, or a workload, found kvs/,
    ],
    [{ nodes: ['n1', 'n1'] }, /nodes: expected one or more distinct ids/],
    [{ concurrency: 0 }, /concurrency: expected a number above 0, found 0/],
  ])('refuses an invalid experiment before anything starts: %o', async (wrong, message) => {
    const asked = runExperiment(experiment(wrong as Partial<Experiment>), { store });
    await expect(asked).rejects.toMatchObject({
      code: 'bad_arguments',
      message: expect.stringMatching(message) as string,
    });
    expect(cluster.calls).toEqual([]);
  });

  it('continues when a client never answers', async () => {
    const makeClient = (): FakeClient =>
      Object.assign(new FakeClient(cluster), { invoke: () => new Promise<never>(() => undefined) });
    const { results } = await runExperiment(experiment({ makeClient, operationTimeoutMs: 30 }), { store });
    expect(results.verdict).toBe('unknown');
    expect(results.operations).toMatchObject({ ok: 0 });
  });

  it('gives a verdict, and leaves a folder with all files of the run', async () => {
    const { output, text } = collect();
    const { folder, experiment: record, results } = await runExperiment(experiment(), { store, output });
    expect(results.reasons).toEqual([]);
    expect(results.verdict).toBe('valid');
    expect(results.operations.ok).toBeGreaterThan(100);
    expect(results.elections).toBe(2);
    expect(results.reigns.map(({ node }) => node)).toEqual(['n1', 'n2']);
    expect(results.recoveries).toHaveLength(1);
    expect(results.recoveries[0]?.milliseconds).toBeLessThan(1000);
    expect(results.clocks.length).toBeGreaterThan(0);
    expect(cluster.calls).toEqual(['start', 'kill n1', 'restart n1', 'stop']);

    expect((await readdir(folder.path)).sort()).toEqual([
      'clocks.jsonl',
      'experiment.json',
      'history.jsonl',
      'index.html',
      'log-stamps',
      'logs',
      'results.json',
    ]);
    expect((await readdir(join(folder.path, 'logs'))).sort()).toEqual(['n1.log', 'n2.log', 'n3.log']);
    expect(join(store, 'fake', await readlink(join(store, 'fake', 'latest')))).toBe(folder.path);
    expect(join(store, await readlink(join(store, 'latest')))).toBe(folder.path);
    expect(JSON.parse(await readFile(folder.file('results'), 'utf8'))).toEqual(results);
    expect(JSON.parse(await readFile(folder.file('experiment'), 'utf8'))).toEqual(record);
    expect(await readFile(folder.file('report'), 'utf8')).toMatch(/^<!doctype html>/i);

    const history = await readHistoryFile(folder.file('history'));
    expect(history.map(({ index }) => index)).toEqual(history.map((_, at) => at));
    const touched = new Set(history.flatMap((event) => (event.process === 'nemesis' ? [] : [event.key])));
    const reads = history.flatMap((event) =>
      event.process !== 'nemesis' && event.type === 'ok' ? [event] : [],
    );
    expect(new Set(reads.filter(({ final }) => final).map(({ key }) => key))).toEqual(touched);
    const compared = reads.filter(({ comparison }) => comparison).map(({ key, node }) => `${key} ${node}`);
    expect(new Set(compared).size).toBe(3 * touched.size);

    expect(text()).toContain('3 nodes are running; n1 is the leader in term 1.');
    const summary = summarize(record, results, folder.file('report'));
    expect(summary).toContain('VALID: no violation found in a store in memory');
    expect(summary).toContain(`Operations: ${results.operations.ok} ok, 0 failed, 0 unknown`);
    expect(summary).toMatch(/Faults: {5}1 installed \(kill-leader\), 0 skipped, 0 indeterminate/);
    expect(summary).toMatch(/Recovery: {3}after kill-leader: \d+/);
    expect(summary).toContain(folder.file('report'));
  });

  it('checks a folder again and comes to the same verdict', async () => {
    const { folder, results } = await runExperiment(experiment({ workload: 'register' }), { store });
    const again = await analyzeRun(new RunFolder(folder.path));
    const timeless = (found: typeof results) => ({
      ...found,
      checks: found.checks.map((check) => ({ ...check, milliseconds: 0 })),
    });
    expect(timeless(again.results)).toEqual(timeless(results));
  });

  it('finds a stale read', async () => {
    const makeClient = () => new FakeClient(cluster, true);
    const { results } = await runExperiment(experiment({ makeClient }), { store });
    expect(results.verdict).toBe('invalid');
    const anomaly = results.checks[0]?.violations[0];
    expect(anomaly?.operations?.length).toBeGreaterThan(1);
    expect(anomaly?.sentence).toMatch(/read/);
  });

  it.each([
    ['runExperiment', runExperiment],
    ['the general runner, if the system brings the check', withOwnLogCheck],
  ])('finds a node that forgot its vote (using %s)', async (_, run) => {
    const forgetful = {
      names: ['kill-leader'],
      run: async (context: Parameters<typeof killTheLeader.run>[0]) => {
        await cluster.log('n3', { type: 'voted', term: 1, candidate: 'n1' });
        await cluster.log('n3', { type: 'role', role: 'follower', term: 1, leader: 'n1' });
        await cluster.log('n3', { type: 'started', term: 1, votedFor: null });
        await killTheLeader.run(context);
      },
    };
    const { results } = await run(experiment({ nemesis: forgetful }), { store });
    expect(results.verdict).toBe('invalid');
    expect(results.checks.find(({ name }) => name === 'invariants')?.violations).toMatchObject([
      { sentence: expect.stringMatching(/\(votes are remembered\): n3 /) as string },
    ]);
  });

  it('shuts down when interrupted, and reports the interruption', async () => {
    const interrupt = new AbortController();
    const slow = {
      names: ['kill-leader'],
      run: async (context: Parameters<typeof killTheLeader.run>[0]) => {
        await killTheLeader.run(context);
        interrupt.abort(new Error('enough'));
      },
    };
    const started = performance.now();
    const { results, folder } = await runExperiment(
      experiment({ nemesis: slow, timeLimitSeconds: 60, minOperations: 1 }),
      {
        store,
        signal: interrupt.signal,
      },
    );
    expect(performance.now() - started).toBeLessThan(20_000);
    expect(results.verdict).toBe('unknown');
    expect(results.reasons).toEqual(['the run was interrupted']);
    expect(cluster.calls.at(-1)).toBe('stop');
    expect(await readFile(folder.file('report'), 'utf8')).not.toBe('');
    expect((await analyzeRun(folder)).results.reasons).toEqual(['the run was interrupted']);
  });

  it('stops the nodes when no leader is elected', async () => {
    cluster.start = async () => {
      await FakeCluster.prototype.start.call(cluster);
      cluster.leader = undefined;
    };
    await expect(runExperiment(experiment({ startTimeoutMs: 50 }), { store })).rejects.toMatchObject({
      code: 'no_leader',
    });
    expect(cluster.calls).toEqual(['start', 'stop']);
  });

  it('stops the nodes when the environment fails, and passes the failure on', async () => {
    cluster.start = () => Promise.reject(new Error('no room'));
    await expect(runExperiment(experiment(), { store })).rejects.toThrow('no room');
    expect(cluster.calls).toEqual(['stop']);
  });

  it('stores the results and the report even if the clean-up fails', async () => {
    cluster.stop = () => Promise.reject(new Error('the engine is slow'));
    const short = experiment({ timeLimitSeconds: 0.1, minOperations: 1 });
    await expect(runExperiment(short, { store })).rejects.toThrow('the engine is slow');
    const folder = new RunFolder(join(store, 'latest'));
    expect(JSON.parse(await readFile(folder.file('results'), 'utf8'))).toMatchObject({
      verdict: 'unknown',
      reasons: ['the environment did not stop: the engine is slow'],
    });
    expect(await readFile(folder.file('report'), 'utf8')).not.toBe('');
  });

  it('leaves nothing behind when there is no environment to run in', async () => {
    const makeEnvironment = () => Promise.reject(new Error('no engine'));
    await expect(runExperiment(experiment({ makeEnvironment }), { store })).rejects.toThrow('no engine');
    expect(await readdir(join(store, 'fake'))).toEqual([]);
  });

  it('reports an error if it cannot write to the store', async () => {
    await writeFile(join(store, 'file'), '');
    await expect(runExperiment(experiment(), { store: join(store, 'file') })).rejects.toMatchObject({
      code: 'bad_arguments',
    });
  });

  it('is inconclusive when the nemesis fails', async () => {
    const nemesis = { names: ['kill'], run: () => Promise.reject(new Error('no such signal')) };
    const { results } = await runExperiment(
      experiment({ nemesis, timeLimitSeconds: 0.2, minOperations: 1 }),
      { store },
    );
    expect(results.verdict).toBe('unknown');
    expect(results.reasons).toContain('the nemesis failed: no such signal');
  });
});

describe('analyzeRun', () => {
  it('refuses a folder that is not a run, and files with an invalid format', async () => {
    await expect(analyzeRun(new RunFolder(join(store, 'nowhere')))).rejects.toMatchObject({
      code: 'bad_run_folder',
    });
    const { folder } = await runExperiment(experiment({ timeLimitSeconds: 0.1, minOperations: 1 }), {
      store,
    });
    await writeFile(folder.file('experiment'), '{"name":1}');
    await expect(analyzeRun(folder)).rejects.toThrow(/experiment\.json has an invalid format: name/);
  });
});

it('keeps control characters out of the progress lines and the summary', async () => {
  const { output, text } = collect();
  const makeEnvironment: Experiment['makeEnvironment'] = async ({ onWaiting }) => {
    onWaiting?.('\x1b[2J');
    return cluster;
  };
  const run = await executeExperiment(experiment({ makeEnvironment }), { store, output });
  expect(text()).toContain('\\u001b[2J');
  expect(summarize(run.experiment, { ...run.results, remarks: ['\x1b[2J'] }, '')).toContain('\\u001b[2J');
});
