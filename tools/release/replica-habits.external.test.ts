// Restarts a service with each habit, which is a way of writing a state machine that an earlier release allowed.
// Afterwards, the service must either have all of its rows, or have stopped with its data intact.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

import { freePort, TestProcess } from '@seaworthy/test-support';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import {
  EVENTS,
  HABITS_OF_APPLY,
  HABITS_OF_RESTORE,
  serviceOf,
  type Habit,
  type Report,
  type RestartEvent,
  type Service,
} from './replica-habits.test.support.ts';

const REPOSITORY = fileURLToPath(new URL('../..', import.meta.url));
const HAS_BUN = spawnSync('bun', ['--version']).status === 0;
const RELEASES = { '0.4.0': '5534170e', '0.5.0': 'aa376fd8' };
const PACKAGES = ['core', 'transport-ws', 'storage-fs', 'replica'];
const BUNDLE = { bundle: true, format: 'esm', platform: 'node', packages: 'external' } as const;
const RUNTIMES = {
  node: [process.execPath, 'service.mjs'],
  inspected: [process.execPath, '--inspect=127.0.0.1:0', 'service.mjs'],
  bundled: [process.execPath, 'bundle.mjs'],
  bun: ['bun', 'service.mjs'],
} as const;
type Runtime = keyof typeof RUNTIMES;

let root = '';

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'seaworthy-habits-'));
  await symlink(join(REPOSITORY, 'node_modules'), join(root, 'node_modules'), 'junction');
  for (const [release, commit] of Object.entries(RELEASES)) await bundleRelease(release, commit);
});
afterAll(() => rm(root, { recursive: true }));

/** Bundles the replica library of a release into one module, from its sources in the git history. */
async function bundleRelease(release: string, commit: string): Promise<void> {
  const folder = join(root, release);
  await mkdir(folder);
  const sources = PACKAGES.map((name) => `packages/${name}/src`);
  execFileSync('git', ['archive', '-o', join(folder, 'src.tar'), commit, ...sources], { cwd: REPOSITORY });
  execFileSync('tar', ['-xf', 'src.tar'], { cwd: folder });
  const alias = Object.fromEntries(
    PACKAGES.map((name) => [`@seaworthy/${name}`, `./packages/${name}/src/index.ts`]),
  );
  const entryPoints = ['packages/replica/src/index.ts'];
  await build({ ...BUNDLE, absWorkingDir: folder, entryPoints, outfile: 'replica.mjs', alias });
}

/** Half of the cases replay from a snapshot, and the others from the beginning of the log. */
const takesSnapshot = (habit: Habit, hasResults: boolean): boolean =>
  hasResults && habit.canRestore !== false;

/** Runs the service up to `event`, and returns the function that restarts it. */
async function runUntil(event: RestartEvent, habit: Habit, hasResults: boolean, runtime: Runtime) {
  const cwd = await mkdtemp(join(root, 'service-'));
  const [program, ...args] = RUNTIMES[runtime];
  const service: Service = {
    port: await freePort(),
    library: '@seaworthy/replica',
    end: event.includes('kill') ? 'kill' : 'stop',
    hasResults,
    hasSnapshot: takesSnapshot(habit, hasResults),
    isLarge: event.includes('large'),
    hasField: false,
  };
  async function run(changes: Partial<Service>, options = habit.options ?? '') {
    await writeFile(join(cwd, 'service.mjs'), serviceOf({ ...habit, options }, { ...service, ...changes }));
    if (runtime === 'bundled')
      await build({ ...BUNDLE, absWorkingDir: cwd, entryPoints: ['service.mjs'], outfile: 'bundle.mjs' });
    const child = new TestProcess(program, args, { cwd });
    return { code: await child.exited({ timeoutMs: 120_000 }), stdout: child.stdout, output: child.output };
  }
  const release = /from (.+)/.exec(event)?.[1];
  // The earlier releases are run without the option, which 0.4.0 refuses. It makes no difference when they start a new
  // cluster.
  const first = await (release === undefined
    ? run({})
    : run({ library: pathToFileURL(join(root, release, 'replica.mjs')).href }, ''));
  expect(first.output).not.toContain('Error');
  return (options?: string) => run({ end: 'restart', hasField: event.includes('field') }, options);
}

async function expectRestart(event: RestartEvent, habit: Habit, hasResults: boolean, runtime: Runtime) {
  const restart = await runUntil(event, habit, hasResults, runtime);
  const { code, stdout, output } = await restart();
  const crashes = habit.crashesOn?.includes(runtime) === true;
  expect(code, output).toBe(crashes ? 1 : 0);
  if (crashes) return;
  const report = JSON.parse(stdout) as Report;
  const isDeployed = event.includes('field');
  if (isDeployed && habit.stopsAtDeployment === true) {
    expect(report.error).toMatch(/data are intact.*option replay/);
    const declared = await restart(`replay: '${habit.firstReplay === undefined ? 'before' : 'after'}'`);
    expect(JSON.parse(declared.stdout)).toMatchObject({ rows: '1a 2b 3c 4d', warnings: [] });
    return;
  }
  const lacksState = event.includes('large') || habit.isBinary === true || habit.snapshotVaries === true;
  const hasOtherResults = hasResults && (isDeployed || habit.needsDigest === true);
  const isUncovered = event.includes('0.4.0') || (lacksState && !hasOtherResults);
  if (isUncovered && habit.options === undefined && (habit.firstReplay === undefined || habit.needsDigest))
    expect(report.warnings).toEqual(['replay_unverified']);
  // The member cannot detect that this replay went wrong, so it can only warn.
  if (isUncovered && habit.needsDigest === true) return;
  expect(report.rows).toBe('1a 2b 3c 4d');
  if (habit.firstReplay !== 'wrong' && habit.options === undefined) expect(report.atStart).toBe('1a 2b 3c');
  if (habit.firstReplay !== undefined || isDeployed) return;
  expect(report.calls).toBe(takesSnapshot(habit, hasResults) ? 3 : 4);
  if (!isUncovered) expect(report.warnings).toEqual([]);
}

describe.each(Object.entries({ ...HABITS_OF_APPLY, ...HABITS_OF_RESTORE }))(
  'a service that %s',
  (name, habit) => {
    for (const hasResults of [true, false])
      it.concurrent.for(EVENTS)(
        `restarts after %s (apply returns ${hasResults ? 'the row' : 'nothing'})`,
        (event) => expectRestart(event, habit, hasResults, 'node'),
      );
    for (const runtime of name in HABITS_OF_APPLY ? (['inspected', 'bundled', 'bun'] as const) : [])
      it.skipIf(runtime === 'bun' && !HAS_BUN).concurrent.for(['a stop', 'a kill'] as const)(
        `restarts after %s (${runtime})`,
        (event) => expectRestart(event, habit, false, runtime),
      );
  },
);
