import { mkdtemp, readdir, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { ChaosError } from '../../errors.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Disks } from '../environment/controls/disk/disks.ts';
import type { Aid } from '../environment/environment.ts';
import type { Json, Operation, Outcome } from '../history/operation.ts';
import { nemesis } from '../nemesis/make-nemesis.ts';
import { addressOf, ScriptedEnvironment } from '../nemesis/testing/scripted-environment.test.support.ts';
import type { WorkloadDefinition } from '../workloads/workload.ts';
import { summarize } from './output/summary.ts';
import type { RunOutcome } from './run-experiment.ts';
import type { Experiment } from './setup/experiment.ts';
import { MemoryStore, runInMemory } from './testing/memory-store.test.support.ts';

useVirtualTime();

/** One correct server. It gets both aids (the runner's disk and clock) unless the run withholds them. */
class Server extends ScriptedEnvironment {
  override nodes = [addressOf('n1')];
  override leader = 'n1';
  readonly store = new MemoryStore('set');
  aids: readonly Aid[] = [];
  /** The number of this run among the runs of the test, starting at 0. */
  number = 0;
  restarts = 0;

  /** Fake disks that support no faults. */
  get disks(): Disks {
    const disks: Partial<Disks> = {
      wereMade: this.has('disk'),
      damaged: new Set(),
      sync: () => Promise.resolve(),
      unavailable: () => Promise.resolve('it is scripted'),
    };
    return disks as Disks;
  }

  get hasReplacedClocks(): boolean {
    return this.has('clock');
  }

  override async restart(node: string): Promise<void> {
    await super.restart(node);
    this.restarts++;
  }

  has(aid: Aid): boolean {
    return this.aids.includes(aid);
  }
}

/** Returns the server's wrong outcome for an operation, or undefined if the server should behave correctly. */
type Flaw = (
  server: Server,
  operation: Operation,
  signal: AbortSignal,
) => Outcome | Promise<Outcome> | undefined;

async function run(
  flaw: Flaw,
  fields: Partial<Experiment> = {},
  setUp?: (server: Server) => void,
): Promise<RunOutcome & { readonly servers: readonly Server[] }> {
  const servers: Server[] = [];
  const outcome = await runInMemory({
    nodes: ['n1'],
    workload: 'set',
    makeEnvironment: async ({ withheld = [] }) => {
      const server = new Server();
      server.aids = (['disk', 'clock'] as const).filter((aid) => !withheld.includes(aid));
      if (!server.has('clock')) server.unavailable.add('clock-wall');
      server.number = servers.push(server) - 1;
      setUp?.(server);
      return server;
    },
    client: () => ({
      invoke: (operation, signal) => {
        const server = servers.at(-1) as Server;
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
  return { ...outcome, servers };
}

const LOST = { type: 'ok' } as const;
const REFUSED = { type: 'fail' } as const;
const CROSS_DEVICE = { type: 'fail', error: 'EXDEV: cross-device link not permitted' } as const;

it('the runner does not repeat a healthy run', async () => {
  const { results, servers } = await run(() => undefined);
  expect([results.verdict, servers.length]).toEqual(['valid', 1]);
});

it.each<[string, Flaw]>([
  ['refuses writes', (_, { f }) => (f === 'add' ? REFUSED : undefined)],
  ['hangs', (_, __, signal) => pauseFor(3_600_000, signal).then(() => ({ type: 'info' }))],
  [
    'fails late with EXDEV',
    ({ store }, { f }) => (store.count >= 250 && f === 'add' ? CROSS_DEVICE : undefined),
  ],
])(
  'the runner repeats the run without its test disk if that disk breaks the system: it %s',
  async (_, flaw) => {
    const { results, servers } = await run((server, ...rest) =>
      server.has('disk') ? flaw(server, ...rest) : undefined,
    );
    expect(results.reasons).toEqual([]);
    expect(servers.at(-1)?.aids).toEqual(['clock']);
  },
);

it('the runner repeats the run without its clock module if a child process may not read that module', async () => {
  const denied = { type: 'fail', error: "  resource: '/chaos/wall-clock-shim.cjs'" } as const;
  const { results, servers } = await run((server, { f }) =>
    server.has('clock') && server.store.count >= 250 && f === 'add' ? denied : undefined,
  );
  expect(results.reasons).toEqual([]);
  expect(servers.at(-1)?.aids).toEqual(['disk']);
});

it.each<[string, Flaw]>([
  ['loses writes', (_, { f }) => (f === 'add' ? LOST : undefined)],
  ['loses its data in a restart', ({ restarts, store }) => void (restarts > 0 && store.forget())],
  [
    'loses writes, and later fails with EXDEV',
    (_, { f, value }) => (f === 'add' ? (Number(value) < 50 ? LOST : CROSS_DEVICE) : undefined),
  ],
])('the runner does not blame its test disk if the system %s', async (_, flaw) => {
  const { experiment, results, servers } = await run((server, ...rest) =>
    server.has('disk') ? flaw(server, ...rest) : undefined,
  );
  expect([results.verdict, servers.length]).toEqual(['invalid', 1]);
  expect(summarize(experiment, results, '')).not.toMatch(/^Aids:|is a bug/m);
});

it.each<[string, Flaw]>([
  ['stops serving after a restart', ({ restarts }) => (restarts > 0 ? REFUSED : undefined)],
  [
    'answers wrongly before any fault',
    ({ store }, { f }) => (store.count < 5 && f === 'read' ? { type: 'ok', value: [-1] } : undefined),
  ],
])("the summary says how to run without the runner's disk and clock if the system %s", async (_, flaw) => {
  const { experiment, results, servers } = await run(flaw);
  expect([results.verdict, servers.length]).toEqual(['invalid', 1]);
  expect(summarize({ ...experiment, command: 'seaworthy-chaos run a.mjs' }, results, '')).toMatch(
    /seaworthy-chaos run a.mjs --nemesis single\n +such a run leaves power losses .* untested/,
  );
});

it.each([
  [
    'valid',
    'Exception in thread T:\nTraceback:\n  File "a.py", line 1\nOSError: [Errno 18] Invalid cross-device link\n',
  ],
  ['valid', 'Exception in thread T:\nTraceback:\n    time.sleep(1)\nOSError: [Errno 22] Invalid argument\n'],
  ['invalid', 'Exception in thread T:\nOSError: No space left on device, in every run\n'],
  ['invalid', 'Error: EXDEV: cross-device link not permitted\n    at a.js:1:1\ncopied instead\n'],
])('the verdict is %s if the first run loses writes and logs %j', async (verdict, log) => {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-log-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const name of log.includes('every run') ? ['0', '1'] : ['0']) await writeFile(join(folder, name), log);
  const setUp = (server: Server): void => void (server.logFile = () => join(folder, String(server.number)));
  const { results } = await run(
    ({ number }, { f }) => (number === 0 && f === 'add' ? LOST : undefined),
    {},
    setUp,
  );
  expect(results.verdict).toBe(verdict);
});

it('the summary says only once, under `Untested`, what to install for the clock faults', async () => {
  const { experiment, results } = await run(() => undefined);
  const reason = 'libfaketime is not installed: apt-get install libfaketime';
  const leftOut = ['clock-jump', 'clock-drift'].map((kind) => ({ kind, reason }));
  const [, untested = ''] = summarize({ ...experiment, leftOut }, results, '').split('Untested:');
  expect(untested.split(reason)).toHaveLength(2);
});

it('the runner reports that it repeated a run without its clock, and keeps the folder of the first run', async () => {
  const { experiment, results, folder } = await run((server) => (server.has('clock') ? REFUSED : undefined));
  expect(summarize(experiment, results, '')).toMatch(
    /VALID.*\nAssumed: +The system does not work with the runner's clock.*clock faults are untested.*first run.*\n.*except: \['clock'\]/,
  );
  const parent = dirname(folder.path);
  expect(await readdir(parent)).toHaveLength(['first', 'second', 'latest'].length);
  expect(await realpath(join(parent, 'latest'))).toBe(await realpath(folder.path));
});

it('the runner does without both its disk and its clock if each of them breaks the system', async () => {
  const { results, servers } = await run(({ aids }) => (aids.length > 0 ? REFUSED : undefined));
  expect([results.verdict, servers.at(-1)?.aids]).toEqual(['valid', []]);
});

it('the runner does without its test disk if that disk prevents the system from starting', async () => {
  const failsIf = (fails: (server: Server) => boolean) => (server: Server) => {
    if (fails(server)) server.start = () => Promise.reject(new ChaosError('environment_failed', 'no start'));
  };
  const withDisk = failsIf((server) => server.has('disk'));
  const { results } = await run(() => undefined, {}, withDisk);
  expect([results.verdict, results.assumptions?.[0]?.message]).toEqual([
    'valid',
    expect.stringMatching(/disk.*no start/),
  ]);
  const always = failsIf(() => true);
  await expect(run(() => undefined, {}, always)).rejects.toThrow('no start');
});

const losesInAJump: Flaw = ({ skewed, store }) => void (skewed.size > 0 && store.forget());

it('the runner does not blame its clock for a bug that needs a clock jump', async () => {
  const { results, servers } = await run(losesInAJump);
  expect([results.verdict, servers.length]).toEqual(['invalid', 1]);
});

it("the runner finds a bug that needs a clock jump even if the system does not work with the runner's disk", async () => {
  const { results, servers } = await run((server, ...rest) =>
    server.has('disk') ? REFUSED : losesInAJump(server, ...rest),
  );
  expect(results.verdict).toBe('invalid');
  expect(results.assumptions?.[0]?.message).toContain("runner's disk");
  expect(servers.length).toBe(2);
});

it('the runner still reports a wrong answer if its test disk also makes writes fail', async () => {
  const { results } = await run((server, { f, value }) => {
    if (server.number === 0 && f === 'read') return { type: 'ok', value: [value ?? -1] };
    return server.has('disk') && f === 'add' ? REFUSED : undefined;
  });
  expect(results.verdict).toBe('invalid');
});

it('the runner keeps controlling the clock if the test names a clock fault', async () => {
  const named = { nemesis: nemesis({ faults: ['clock-jump'] }) };
  const { results, servers } = await run((server) => (server.has('clock') ? REFUSED : undefined), named);
  expect([results.verdict === 'valid', servers.length]).toEqual([false, 1]);
});

it.each([
  [true, 'unknown', 'reused_test'],
  [false, 'valid', undefined],
])(
  'a test that is repeated without being reloaded is judged by whether it keeps state (%s: %s)',
  async (keeps, verdict, code) => {
    const acknowledged: Json[] = [];
    const workload: WorkloadDefinition = {
      name: 'tags',
      done: 'acknowledged',
      generator: ({ unique }) => ({ f: 'add', value: unique() }),
      final: { f: 'read' },
      checker: (all) =>
        (all.findLast(({ final }) => final)?.result as Json[]).length < acknowledged.length
          ? ['some were lost.']
          : [],
    };
    const flaw: Flaw = (server, { f, value = null }) => {
      if (f !== 'add') return undefined;
      if (server.has('disk') && server.store.count >= 20) return CROSS_DEVICE;
      return void (keeps && acknowledged.push(value));
    };
    const { results } = await run(flaw, { workload });
    expect([results.verdict, results.causes?.[0]?.code]).toEqual([verdict, code]);
  },
);
