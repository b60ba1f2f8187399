import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { analyzeRun } from '../../../seaworthy/system/analyze-run.ts';
import { runExperiment } from '../../../seaworthy/system/run-experiment.ts';
import {
  untilInVirtualTime,
  useVirtualTime,
} from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import { planFaults, plannedNemesis } from '../../nemesis/planned-faults.ts';
import type { Environment } from '../../environment/environment.ts';
import type { FaultRecord } from '../../history/event.ts';
import type { Nemesis } from '../../nemesis/interface/nemesis.ts';
import { summarize } from '../output/summary.ts';
import type { RunOptions, RunOutcome } from '../run-experiment.ts';
import type { Experiment } from '../setup/experiment.ts';
import { RunFolder } from '../storing/run-folder.ts';
import { FakeClient, FakeCluster } from '../testing/fake-system.test.support.ts';

useVirtualTime();

const never = (): Promise<never> => new Promise(() => undefined);
/** Only calls that never return should hit this deadline. */
const SHORT = { callTimeoutMs: 1000 };

/** Runs the in-memory store briefly. `change` can break the cluster first. */
async function run(
  more: Partial<Experiment>,
  change: (cluster: FakeCluster) => void = () => undefined,
  options: Partial<RunOptions> = {},
): Promise<RunOutcome> {
  const store = await mkdtemp(join(tmpdir(), 'seaworthy-store-'));
  const cluster = await FakeCluster.create();
  onTestFinished(async () => void (await Promise.all([cluster.remove(), rm(store, { recursive: true })])));
  // Without files to write, a start takes no time.
  cluster.start = () => Promise.resolve(void (cluster.leader = 'n1'));
  change(cluster);
  const experiment: Experiment = {
    name: 'fake',
    nodes: ['n1', 'n2', 'n3'],
    workload: 'register',
    seed: 7,
    hasRaftLogs: false,
    timeLimitSeconds: 0.1,
    quietMs: 0,
    concurrency: 3,
    ratePerSecond: 600,
    minOperations: 0,
    makeEnvironment: () => Promise.resolve(cluster),
    makeClient: () => new FakeClient(cluster),
    ...more,
  };
  return await runExperiment(experiment, { store, ...options });
}

/** Checks that a run is inconclusive, and that analyzing its folder gives the same reasons. Returns these reasons. */
async function unknownReasonsOf(running: Promise<RunOutcome>): Promise<readonly string[]> {
  const { results, folder } = await running;
  expect(results.verdict).toBe('unknown');
  expect((await analyzeRun(folder)).results.reasons).toEqual(results.reasons);
  return results.reasons;
}

function collectWarnings(): () => unknown[] {
  const spy = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => spy.mockRestore());
  return () => spy.mock.calls.map(([text]) => text);
}

const nemesisOf = (act: Nemesis['run']): Nemesis => ({ names: [], run: act });

describe('a run is inconclusive', () => {
  it('if a fault is planned for after the time limit', async () => {
    const plan = planFaults({ seed: 1, nodes: ['n1'], durationMs: 8000, kinds: ['kill'] });
    expect(await unknownReasonsOf(run({ nemesis: plannedNemesis(plan) }))).toContain(
      'the requested fault kill never took effect: it was planned for after the time limit',
    );
  });

  it('if a follower never came up', async () => {
    const reasons = await unknownReasonsOf(
      run({ startTimeoutMs: 500 }, (cluster) => void cluster.kill('n3')),
    );
    expect(reasons).toContain('n3 never came up: it does not answer status (down)');
  });

  it('if a follower did not come back', async () => {
    const nemesis = nemesisOf(({ environment }) => environment.kill('n2'));
    expect(await unknownReasonsOf(run({ nemesis, startTimeoutMs: 500 }))).toContain(
      'n2 is down after all faults were repaired: it does not answer status (down)',
    );
  });

  it('if a nemesis ignores its abort signal', async () => {
    let kept: Environment | undefined;
    const nemesis = nemesisOf(({ environment }) => ((kept = environment), never()));
    expect((await unknownReasonsOf(run({ nemesis, ...SHORT }))).join()).toMatch(
      /nemesis\.run\(\) did not return/,
    );
    await expect(kept?.restart('n1')).rejects.toThrow('environment.restart(): the run has ended');
  });

  it('if a call of the environment never returns, even if the nemesis continues', async () => {
    const nemesis = {
      ...nemesisOf(({ environment }) => environment.cut([]).catch(() => undefined)),
      overtimeMs: 60_000,
    };
    const reasons = await unknownReasonsOf(run({ nemesis, ...SHORT }, (cluster) => (cluster.cut = never)));
    expect(reasons.join()).toMatch(/environment\.cut\(\) did not return within/);
  });

  it("if a client's teardown fails", async () => {
    let cluster: FakeCluster;
    const makeClient = (): FakeClient =>
      Object.assign(new FakeClient(cluster), { teardown: () => Promise.reject(new Error('no table')) });
    const reasons = await unknownReasonsOf(run({ makeClient }, (made) => (cluster = made)));
    expect(reasons).toContain("the client's teardown() failed: no table");
  });

  it('if finalCheck never returns, or throws at once', async () => {
    expect((await unknownReasonsOf(run({ finalCheck: never, ...SHORT }))).join()).toMatch(
      /finalCheck\(\) did not return/,
    );
    const finalCheck = (): never => {
      throw new Error('no such file');
    };
    expect(await unknownReasonsOf(run({ finalCheck }))).toContain(
      "the experiment's finalCheck failed: no such file",
    );
  });
});

describe('a run fails with a typed error', () => {
  it('if a read returns an object', async () => {
    const invoke = (): Promise<unknown> => Promise.resolve({ type: 'ok', value: { rows: [] } });
    let cluster: FakeCluster;
    let directory = '';
    const more: Partial<Experiment> = {
      timeLimitSeconds: 3600,
      makeEnvironment: (place) => ((directory = place.directory), Promise.resolve(cluster)),
      makeClient: () => Object.assign(new FakeClient(cluster), { invoke }),
    };
    await expect(run(more, (made) => (cluster = made))).rejects.toMatchObject({ code: 'bad_client' });
    await expect(analyzeRun(new RunFolder(directory))).rejects.toMatchObject({
      code: 'bad_run_folder',
      message: expect.stringContaining('did not finish') as string,
    });
  });

  it.each([
    ['name', { name: undefined }, {}],
    ['keys', { keys: 0 }, {}],
    ['makeEnvironment', { makeEnvironment: () => undefined }, {}],
    ['nemesis', { nemesis: { names: 'kill', run: never } }, {}],
    ['store', {}, { store: undefined }],
    ['command', {}, { command: 'node test.mjs' }],
  ])('if the option %s is wrong', async (name, more: object, options: object) => {
    await expect(run(more, undefined, options)).rejects.toMatchObject({
      code: 'bad_arguments',
      message: expect.stringContaining(`${name}: expected`) as string,
    });
  });

  it('if makeEnvironment never returns', async () => {
    await expect(run({ makeEnvironment: never, callTimeoutMs: 5 })).rejects.toMatchObject({
      code: 'no_answer',
      message: expect.stringMatching(/^makeEnvironment\(\) did not return/) as string,
    });
  });

  it.each(['start', 'stop'] as const)("if the environment's %s() never returns", async (method) => {
    await expect(run(SHORT, (cluster) => (cluster[method] = never))).rejects.toMatchObject({
      code: 'no_answer',
      message: expect.stringContaining(`environment.${method}() did not return`) as string,
    });
  });

  it.each([undefined, 'leader', { role: 'leader', term: 'first' }])(
    'if status returns %o',
    async (nonsense) => {
      const status = (): Promise<unknown> => Promise.resolve(nonsense);
      await expect(run({}, ({ system }) => Object.assign(system, { status }))).rejects.toMatchObject({
        code: 'bad_arguments',
        message: expect.stringMatching(/^a mistake in the test: system\.status\(\) returned /) as string,
      });
    },
  );
});

describe('a run', () => {
  it('stops its environment if the `command` callback throws', async () => {
    const stop = vi.fn(() => Promise.resolve());
    const command = (): never => {
      throw new Error('no command');
    };
    await expect(run({}, (cluster) => (cluster.stop = stop), { command })).rejects.toThrow('no command');
    expect(stop).toHaveBeenCalledOnce();
  });

  it('calls finalCheck even if its environment has no stop() method', async () => {
    const finalCheck = vi.fn(() => Promise.resolve([]));
    await expect(
      run({ finalCheck }, (cluster) => Object.assign(cluster, { stop: undefined })),
    ).rejects.toThrow();
    expect(finalCheck).toHaveBeenCalledOnce();
  });

  it('accepts a deadline that exceeds the maximum delay of a timer', async () => {
    const warnings = collectWarnings();
    await run({ callTimeoutMs: Infinity });
    expect(warnings()).toEqual([]);
  });

  it('warns of a malformed fault record and of a fault without evidence', async () => {
    const warnings = collectWarnings();
    const fault = { id: 'f', kind: 'mine', nodes: [], description: 'mine', status: 'installed' } as const;
    const nemesis = nemesisOf(async ({ recorder }) => {
      recorder.startFault({ ...fault, description: undefined } as unknown as FaultRecord);
      recorder.stopFault(fault);
    });
    await run({ nemesis });
    expect(warnings()).toEqual([
      expect.stringContaining('startFault(): expected "value.description"'),
      expect.stringContaining('mine as installed without evidence'),
    ]);
  });

  it('can be analyzed even if it had no seed and its time limit was a string', async () => {
    const { folder, results } = await run({ seed: undefined, timeLimitSeconds: '0.1' } as object);
    expect((await analyzeRun(folder)).results.verdict).toBe(results.verdict);
  });

  it('lets a nemesis with `overtimeMs` continue past the time limit', async () => {
    let wasAborted: boolean | undefined;
    const late = nemesisOf(async ({ elapsedMs, signal }) => {
      await untilInVirtualTime('300 ms of the run to pass', () => elapsedMs() > 300);
      wasAborted = signal.aborted;
    });
    await run({ nemesis: { ...late, overtimeMs: 600_000 } });
    expect(wasAborted).toBe(false);
  });

  it('from an older release is not required to have injected every planned kind of fault', async () => {
    const fault = { id: 'f1', kind: 'kill', nodes: [], description: '', status: 'installed' } as const;
    const kill = nemesisOf(async ({ recorder }) => (recorder.startFault(fault), recorder.stopFault(fault)));
    const { folder, experiment, results } = await run({ nemesis: { ...kill, names: ['kill', 'pause'] } });
    const missed = 'the requested fault pause never took effect: it was never injected';
    expect(results.reasons).toContain(missed);
    await folder.writeJson('experiment', { ...experiment, demandsEveryKind: undefined });
    expect((await analyzeRun(folder)).results.reasons).not.toContain(missed);
  });

  it('shows a command for running it again only if it was given one', async () => {
    const plain = await run({});
    expect(await readFile(plain.folder.file('report'), 'utf8')).toContain('"command":null');
    const { folder } = await run({}, undefined, { command: ({ name }) => `node test.mjs ${name}` });
    const { experiment, results } = await analyzeRun(folder);
    expect(await readFile(folder.file('report'), 'utf8')).not.toContain('"command":null');
    expect(summarize(experiment, results, '')).toContain('Run again:  node test.mjs local\n');
  });
});

it('a problem that the final check reports makes the run inconclusive', async () => {
  const finalCheck = (): Promise<string[]> => Promise.resolve(['a backup is missing']);
  expect(await unknownReasonsOf(run({ finalCheck }))).toContain('a backup is missing');
});
