import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { ChaosError } from '../../errors.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Disks } from '../environment/controls/disk/disks.ts';
import type { Operation, Outcome } from '../history/operation.ts';
import { nemesis } from '../nemesis/make-nemesis.ts';
import { addressOf, ScriptedEnvironment } from '../nemesis/testing/scripted-environment.test.support.ts';
import { summarize } from './output/summary.ts';
import type { RunOutcome } from './run-experiment.ts';
import { checkFolder } from './storing/analyze.ts';
import type { Experiment } from './setup/experiment.ts';
import { MemoryStore, runInMemory } from './testing/memory-store.test.support.ts';

useVirtualTime();

/** One correct server. It has both aids, which are the runner's disk and clock. */
class Server extends ScriptedEnvironment {
  override nodes = [addressOf('n1')];
  override leader = 'n1';
  readonly store = new MemoryStore('set');
  readonly hasReplacedClocks = true;
  restarts = 0;

  /** Fake disks that support no faults. */
  get disks(): Disks {
    const disks: Partial<Disks> = {
      wereMade: true,
      damaged: new Set(),
      sync: () => Promise.resolve(),
      unavailable: () => Promise.resolve('it is scripted'),
    };
    return disks as Disks;
  }

  override async restart(node: string): Promise<void> {
    await super.restart(node);
    this.restarts++;
  }
}

/** Returns the server's wrong outcome for an operation, or undefined if the server should behave correctly. */
type Flaw = (
  server: Server,
  operation: Operation,
  signal: AbortSignal,
) => Outcome | Promise<Outcome> | undefined;

/** Fails if the runner makes a second cluster. */
async function run(
  flaw: Flaw,
  fields: Partial<Experiment> = {},
  setUp?: (server: Server) => void,
): Promise<RunOutcome> {
  const server = new Server();
  server.system = { ...server.system, runtime: 'native' };
  setUp?.(server);
  let clusters = 0;
  const outcome = await runInMemory({
    nodes: ['n1'],
    workload: 'set',
    makeEnvironment: async () => (clusters++, server),
    client: () => ({
      invoke: (operation, signal) => {
        if (server.down.size > 0) return { type: 'fail' };
        return flaw(server, operation, signal) ?? server.store.apply(operation);
      },
    }),
    nemesis: nemesis(),
    timeLimitSeconds: 60,
    concurrency: 3,
    ratePerSecond: 10,
    ...fields,
  });
  expect(clusters).toBe(1);
  return outcome;
}

async function logging(log: string): Promise<(server: Server) => void> {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-log-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'log'), log);
  return (server) => void (server.logFile = () => join(folder, 'log'));
}

function failingToStart(...log: readonly string[]): (server: Server) => void {
  const message = ['n1 did not come up: it exited with code 1; n1.log ends with:', ...log].join('\n  ');
  return (server) =>
    void (server.start = () => Promise.reject(new ChaosError('environment_failed', message)));
}

const HEALTHY: Flaw = () => undefined;
const LOST = { type: 'ok' } as const;
const REFUSED = { type: 'fail' } as const;
const EXDEV = 'Error: EXDEV: cross-device link not permitted';
const THREAD_END =
  'Exception in thread T:\nTraceback:\n  File "a.py", line 1\nOSError: [Errno 18] Invalid cross-device link\n';

function failsLate(error: string): Flaw {
  return ({ store }, { f }) => (store.count >= 250 && f === 'add' ? { type: 'fail', error } : undefined);
}

it.each([
  [EXDEV, "except: ['disk']"],
  ['ENOSPC: no space left on device', 'diskSize'],
  ['clock_nanosleep: Invalid argument', "except: ['clock']"],
  ["  resource: '/chaos/wall-clock-shim.cjs'", "except: ['clock']"],
])('a run whose writes keep failing with "%s" is unknown, and names the remedy', async (error, remedy) => {
  const { results, folder } = await run(failsLate(error));
  expect(results.verdict).toBe('unknown');
  expect(results.reasons[0]).toContain(error.trim());
  expect(results.reasons[0]).toContain(remedy);
  expect((await checkFolder(folder, {}, {})).results.reasons).toEqual(results.reasons);
});

it('a violation that an aid may have caused is not valid even if the test is not strict', async () => {
  expect((await run(failsLate(EXDEV), { strict: false })).results.verdict).toBe('unknown');
});

it('a test that names its faults may fill the disk, but is not blamed for a rename across disks', async () => {
  const named = { nemesis: nemesis({ faults: ['kill'] }) };
  expect((await run(failsLate('ENOSPC'), named)).results.verdict).toBe('invalid');
  expect((await run(failsLate(EXDEV), named)).results.verdict).toBe('unknown');
});

it.each<[string, Flaw]>([
  ['refuses writes', (_, { f }) => (f === 'add' ? REFUSED : undefined)],
  ['hangs', (_, __, signal) => pauseFor(3_600_000, signal).then(() => ({ type: 'info' }))],
])('the runner does not blame an aid without evidence if the system %s', async (_, flaw) => {
  const { results } = await run(flaw);
  expect([results.verdict, results.assumptions]).toEqual(['unknown', []]);
});

it.each<[string, Flaw]>([
  ['loses writes', (_, { f }) => (f === 'add' ? LOST : undefined)],
  ['loses its data in a restart', ({ restarts, store }) => void (restarts > 0 && store.forget())],
  ['loses its data in a clock jump', ({ skewed, store }) => void (skewed.size > 0 && store.forget())],
  [
    'loses writes, and later fails with EXDEV',
    (_, { f, value }) =>
      f === 'add' ? (Number(value) < 50 ? LOST : { type: 'fail', error: EXDEV }) : undefined,
  ],
])('the runner does not blame an aid if the system %s', async (_, flaw) => {
  const { experiment, results } = await run(flaw);
  expect(results.verdict).toBe('invalid');
  expect(summarize(experiment, results, '')).not.toMatch(/^Aids:|is a bug/m);
});

it.each<[string, Flaw]>([
  ['stops serving after a restart', ({ restarts }) => (restarts > 0 ? REFUSED : undefined)],
  [
    'answers wrongly before any fault',
    ({ store }, { f }) => (store.count < 5 && f === 'read' ? { type: 'ok', value: [-1] } : undefined),
  ],
])("the summary says how to run without the runner's disk and clock if the system %s", async (_, flaw) => {
  const { experiment, results } = await run(flaw);
  expect(results.verdict).toBe('invalid');
  expect(summarize({ ...experiment, command: 'seaworthy-chaos run a.mjs' }, results, '')).toMatch(
    /seaworthy-chaos run a.mjs --nemesis single\n +such a run leaves power losses.* untested/,
  );
});

it.each([
  ['unknown', THREAD_END],
  [
    'unknown',
    'Exception in thread T:\nTraceback:\n    time.sleep(1)\nOSError: [Errno 22] Invalid argument\n',
  ],
  ['invalid', `${EXDEV}\n    at a.js:1:1\ncopied instead\n`],
])('the verdict is %s if the system loses writes and logs %j', async (verdict, log) => {
  const { results } = await run((_, { f }) => (f === 'add' ? LOST : undefined), {}, await logging(log));
  expect(results.verdict).toBe(verdict);
});

it('a run in which an aid has ended a thread is valid only if the test is not strict', async () => {
  const setUp = await logging(THREAD_END);
  expect((await run(HEALTHY, {}, setUp)).results.verdict).toBe('unknown');
  const { experiment, results } = await run(HEALTHY, { strict: false }, setUp);
  expect(summarize(experiment, results, '')).toMatch(/^VALID.*\nAssumed: .*cross-device link.*\n.*except/m);
});

it('the summary says only once, under `Untested`, what to install for the clock faults', async () => {
  const { experiment, results } = await run(HEALTHY);
  const reason = 'libfaketime is not installed: apt-get install libfaketime';
  const leftOut = ['clock-jump', 'clock-drift'].map((kind) => ({ kind, reason }));
  const [, untested = ''] = summarize({ ...experiment, leftOut }, results, '').split('Untested:');
  expect(untested.split(reason)).toHaveLength(2);
});

it.each([true, false])(
  "a start that the runner's disk has broken is unknown (strict: %s)",
  async (strict) => {
    const { experiment, results } = await run(HEALTHY, { strict }, failingToStart(EXDEV, '    at a.js:1:1'));
    expect(summarize(experiment, results, '')).toMatch(/^UNKNOWN[^]*EXDEV[^]*except: \['disk'\]/m);
  },
);

it('the summary of a failed start says nothing about goals, checks or faults', async () => {
  const { experiment, results } = await run(HEALTHY, { isOpenEnded: false }, failingToStart(EXDEV));
  expect(results.causes?.map(({ code }) => code)).toEqual(['assumption', 'run_failed']);
  expect(summarize(experiment, results, '')).not.toMatch(/goals|Checked|Untested/);
});

it('the clock is not blamed for a start that also fails without it', async () => {
  const caveats = [{ text: 'n1 did not start with libfaketime', doubts: 'nothing', without: 'clock' }];
  const restarted = (server: Server): Server => Object.assign(server, { caveats });
  expect((await run(HEALTHY, {}, restarted)).results.reasons).toEqual([expect.stringContaining("['clock']")]);
  const { results } = await run(HEALTHY, {}, (server) => failingToStart(EXDEV)(restarted(server)));
  expect(results.reasons.join()).not.toContain('clock');
});

it.each([[[]], [[`warning: ${EXDEV}; copying instead`]], [[EXDEV, '    at a.js:1:1']]])(
  'a start that fails on a port in use is reported as that, after the log %j',
  async (before) => {
    const setUp = failingToStart(
      ...before,
      'Error: listen EADDRINUSE: address already in use',
      '    at b.js:1:1',
    );
    await expect(run(HEALTHY, {}, setUp)).rejects.toMatchObject({
      code: 'environment_failed',
      message: expect.stringContaining('EADDRINUSE') as string,
    });
  },
);

it('a violation is unknown if a set-up may have ended late, and a run without one stays valid', async () => {
  const late = (server: Server): unknown => Object.assign(server, { doubts: ['use setUpServices'] });
  const { results } = await run((_, { f }) => (f === 'add' ? LOST : undefined), { strict: false }, late);
  expect([results.verdict, results.reasons[0]]).toEqual([
    'unknown',
    expect.stringContaining('setUpServices'),
  ]);
  expect((await run(HEALTHY, {}, late)).results.verdict).toBe('valid');
});

it('a start that fails without an exception is not blamed on an error that the program has survived', async () => {
  const setUp = failingToStart(EXDEV, '    at a.js:1:1', 'the port is taken, giving up');
  await expect(run(HEALTHY, {}, setUp)).rejects.toThrow('the port is taken');
});
