import { readdir, realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { expect, it } from 'vitest';

import { ChaosError } from '../../errors.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Disks } from '../environment/controls/disk/disks.ts';
import type { Aid } from '../environment/environment.ts';
import type { Json, Operation, Outcome } from '../history/operation.ts';
import { nemesis } from '../nemesis/make-nemesis.ts';
import { addressOf, ScriptedEnvironment } from '../nemesis/scripted-environment.test.support.ts';
import type { Workload } from '../workloads/workload.ts';
import type { Experiment } from './experiment.ts';
import { MemoryStore, runInMemory } from './memory-store.test.support.ts';
import type { RunOutcome } from './run-experiment.ts';
import { summarize } from './summary.ts';

useVirtualTime();

/** One correct server, which gets both aids unless the run withholds them. */
class Server extends ScriptedEnvironment {
  override nodes = [addressOf('n1')];
  override leader = 'n1';
  readonly store = new MemoryStore('set');
  aids: readonly Aid[] = [];
  /** Counts the runs and trials of a test, from 0. */
  number = 0;
  restarts = 0;
  shutdowns = 0;
  longestDownMs = 0;
  #killedAtMs = 0;

  override async kill(node: string): Promise<void> {
    await super.kill(node);
    this.#killedAtMs = performance.now();
  }

  async shutDown(node: string): Promise<{ wasKilled: boolean }> {
    await this.kill(node);
    this.shutdowns++;
    return { wasKilled: false };
  }

  /** They allow no fault. */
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
    this.longestDownMs = Math.max(this.longestDownMs, performance.now() - this.#killedAtMs);
  }

  has(aid: Aid): boolean {
    return this.aids.includes(aid);
  }
}

/** What the server does instead of the right thing; undefined if it does that. */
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

it('adds no trial to a healthy run', async () => {
  const { results, servers } = await run(() => undefined);
  expect([results.verdict, servers.length]).toEqual(['valid', 1]);
});

it.each<[string, Flaw]>([
  ['refuses writes', (_, { f }) => (f === 'add' ? REFUSED : undefined)],
  ['loses writes', (_, { f }) => (f === 'add' ? LOST : undefined)],
  ['hangs', (_, __, signal) => pauseFor(3_600_000, signal).then(() => ({ type: 'info' }))],
  ['stops serving after a restart', ({ restarts }) => (restarts > 0 ? REFUSED : undefined)],
  ['loses its data in a restart', ({ restarts, store }) => void (restarts > 0 && store.forget())],
  ['stops serving after a graceful stop', ({ shutdowns }) => (shutdowns > 0 ? REFUSED : undefined)],
  ['stops serving late', ({ store }) => (store.count >= 250 ? REFUSED : undefined)],
])('goes without the disk for a system that %s only with it', async (_, flaw) => {
  const { results, servers } = await run((server, ...rest) =>
    server.has('disk') ? flaw(server, ...rest) : undefined,
  );
  expect(results.reasons).toEqual([]);
  expect(servers.at(-1)?.aids).toEqual(['clock']);
});

it('keeps a node away for long enough that it has to catch up', async () => {
  const nodes = ['n1', 'n2', 'n3'];
  const setUp = (server: Server): void => {
    server.nodes = nodes.map(addressOf);
    server.system = { ...server.system, leadership: 'none' };
    server.unavailable.add('partition').add('one-way-partition');
  };
  const flaw: Flaw = (server) => (server.has('disk') && server.longestDownMs > 1500 ? REFUSED : undefined);
  const { results, servers } = await run(flaw, { nodes }, setUp);
  expect([results.reasons, servers.at(-1)?.aids]).toEqual([[], ['clock']]);
});

it('says what it went without, and keeps the first run but no trial', async () => {
  const { experiment, results, folder } = await run((server) => (server.has('clock') ? REFUSED : undefined));
  expect(summarize(experiment, results, '')).toMatch(
    /VALID.*\n {2}! The system does not work with the runner's clock.*clock faults are untested.*first run/,
  );
  const parent = dirname(folder.path);
  expect(await readdir(parent)).toHaveLength(['first', 'second', 'latest'].length);
  expect(await realpath(join(parent, 'latest'))).toBe(await realpath(folder.path));
});

it('goes without both aids if each breaks the system', async () => {
  const { results, servers } = await run(({ aids }) => (aids.length > 0 ? REFUSED : undefined));
  expect([results.verdict, servers.at(-1)?.aids]).toEqual(['valid', []]);
});

it('goes without an aid that prevents the start, and reports a start that fails anyway', async () => {
  const failsIf = (fails: (server: Server) => boolean) => (server: Server) => {
    if (fails(server)) server.start = () => Promise.reject(new ChaosError('environment_failed', 'no start'));
  };
  const withDisk = failsIf((server) => server.has('disk'));
  const { results } = await run(() => undefined, {}, withDisk);
  expect([results.verdict, results.remarks?.[0]]).toEqual(['valid', expect.stringMatching(/disk.*no start/)]);
  const always = failsIf(() => true);
  await expect(run(() => undefined, {}, always)).rejects.toThrow('no start');
});

const losesInAJump: Flaw = ({ skewed, store }) => void (skewed.size > 0 && store.forget());

it('keeps a bug that needs a jump of the clock, after one trial', async () => {
  const { results, servers } = await run(losesInAJump);
  expect([results.verdict, servers.length]).toEqual(['invalid', 2]);
});

it('finds that bug also in a system that does not work with the disk', async () => {
  const { results, servers } = await run((server, ...rest) =>
    server.has('disk') ? REFUSED : losesInAJump(server, ...rest),
  );
  expect(results.verdict).toBe('invalid');
  expect(results.remarks?.[0]).toContain("runner's disk");
  expect(servers.length).toBeGreaterThan(2);
});

it.each<[string, (number: number) => boolean]>([
  ['in every run', () => true],
  ['only in the first run', (number) => number === 0],
  ['only in the first two runs', (number) => number < 2],
  ['in every second run', (number) => number % 2 === 0],
  ['in the first run and every second trial', (number) => number === 0 || number % 2 === 1],
])('keeps a bug that shows %s, whatever the aids', async (_, shows) => {
  const { results } = await run(({ number }, { f }) => (shows(number) && f === 'add' ? LOST : undefined));
  expect(results.verdict).toBe('invalid');
  expect(results.remarks?.join()).not.toContain('does not work');
});

it('keeps a loss that no trial repeats, although an aid stops the system too', async () => {
  const { results } = await run((server, { f, value }) => {
    if (server.number === 0 && f === 'read') return { type: 'ok', value: [value ?? -1] };
    return server.has('disk') && f === 'add' ? REFUSED : undefined;
  });
  expect(results.verdict).toBe('invalid');
});

it('leaves the aids of named faults alone', async () => {
  const named = { nemesis: nemesis({ faults: ['clock-jump'] }) };
  const { results, servers } = await run((server) => (server.has('clock') ? REFUSED : undefined), named);
  expect([results.verdict === 'valid', servers.length]).toEqual([false, 1]);
});

/** Runs a test whose client keeps the acknowledged values in a variable that outlives a run. `describe` words the lost ones. */
async function runWithGlobal(
  flaw: Flaw,
  describe = (lost: readonly Json[]): string[] => lost.map((value) => `${JSON.stringify(value)} was lost.`),
): Promise<RunOutcome> {
  const acknowledged = new Set<Json>();
  const workload: Workload = {
    name: 'tags',
    generator: ({ unique }) => ({ f: 'add', value: unique() }),
    final: { f: 'read' },
    checker(operations) {
      const present = new Set(operations.findLast(({ final }) => final)?.result as Json[]);
      return describe([...acknowledged].filter((value) => !present.has(value)));
    },
  };
  const remembering: Flaw = (server, operation, signal) => {
    // Each run lacks a value that the others have.
    const outcome = operation.value === server.number + 1 ? REFUSED : flaw(server, operation, signal);
    if (operation.f === 'add' && outcome !== REFUSED) acknowledged.add(operation.value ?? null);
    return outcome;
  };
  return await run(remembering, { workload });
}

const stopsOnDisk: Flaw = (server) => (server.has('disk') && server.store.count >= 20 ? REFUSED : undefined);
const losesOnDisk: Flaw = (server, { f }) => (server.has('disk') && f === 'add' ? LOST : undefined);
const alsoLoses: Flaw = (server, operation, signal) =>
  stopsOnDisk(server, operation, signal) ?? (Number(operation.value) % 50 === 25 ? LOST : undefined);

it.each([
  ['stops', stopsOnDisk],
  ['loses writes', losesOnDisk],
])('goes without the disk on which a system %s, although its test has a global', async (_, flaw) => {
  const { results } = await runWithGlobal(flaw);
  expect([results.verdict, results.remarks?.[0]]).toEqual([
    'valid',
    expect.stringContaining("runner's disk"),
  ]);
});

it.each([
  ['without the disk too', alsoLoses],
  ['only in a jump of the clock', losesInAJump],
])('keeps the bug of a system that loses writes %s, although its test has a global', async (_, flaw) => {
  const { results } = await runWithGlobal(flaw);
  expect(results.checks?.[0]?.verdict).toBe('invalid');
});

it.each<[string, (lost: readonly Json[]) => string[]]>([
  ['a total', (lost) => (lost.length > 0 ? [`${lost.length} were lost.`] : [])],
  ['only the first', (lost) => lost.slice(0, 1).map((value) => `${JSON.stringify(value)} was lost.`)],
])('is undecided if the checker reports %s of the losses in a global', async (_, describe) => {
  const { results } = await runWithGlobal(stopsOnDisk, describe);
  expect([results.verdict, results.reasons.join()]).toEqual([
    'unknown',
    expect.stringContaining('earlier runs'),
  ]);
});
