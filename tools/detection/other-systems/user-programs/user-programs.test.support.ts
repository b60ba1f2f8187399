// Runs the programs in `programs/` as a user's project would: compiled strictly, against the built packages, and in a
// scratch folder.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { cp, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { TestProcess } from '@seaworthy/test-support';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { FAULTY_TWINS, type FaultyTwin } from './faulty-twins.test.support.ts';

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));
const PROGRAMS = fileURLToPath(new URL('programs', import.meta.url));
const MODULES = join(ROOT, 'node_modules');
const TIMEOUT_MS = 540_000;

interface Program {
  /** Its file or folder, relative to `programs/`. */
  readonly name: string;
  /** Its first file, relative to `programs/`. */
  readonly main: string;
  readonly isSlow: boolean;
  /** The commands that it starts. */
  readonly needs: readonly string[];
}

/** The part of `results.json` that the faulty twins are judged by. */
interface Results {
  readonly verdict: string;
  readonly checks: readonly { readonly name: string; readonly verdict: string }[];
  readonly application?: unknown;
}

function listPrograms(): Program[] {
  return readdirSync(join(PROGRAMS, 'passing'))
    .map((name) => join('passing', name))
    .map((name) => {
      const main =
        [join(name, 'main.ts'), join(name, 'main.mjs')].find((file) => existsSync(join(PROGRAMS, file))) ??
        name;
      const source = readFileSync(join(PROGRAMS, main), 'utf8');
      const needs = /^\/\/ Needs: (.+?)\.?$/m.exec(source)?.[1]?.split(', ') ?? [];
      return { name, main, isSlow: /^\/\/ Slow\.$/m.test(source), needs };
    });
}

function isInstalled(command: string): boolean {
  // The Docker client may be installed without a running engine.
  if (command === 'docker') return process.env['SEAWORTHY_TEST_DOCKER'] === '1';
  return spawnSync('sh', ['-c', 'command -v "$0"', command]).status === 0;
}

function environmentIn(cwd: string): NodeJS.ProcessEnv {
  return {
    ...process.env,
    INIT_CWD: cwd,
    PATH: [join(MODULES, '.bin'), process.env['PATH']].join(delimiter),
  };
}

/** Each twin has a process of its own, because a checker may keep state in its module. */
function startTwin(project: string, cwd: string, twin: FaultyTwin, topology: string): TestProcess {
  const options = { cwd, env: { ...environmentIn(cwd), FAULTY_TWIN: JSON.stringify({ ...twin, topology }) } };
  return twin.isTestFile
    ? new TestProcess(
        'seaworthy-chaos',
        ['run', join(project, 'twins/test.mjs'), '--store', 'store'],
        options,
      )
    : new TestProcess(process.execPath, [join(project, 'twins/verify.mjs')], options);
}

/**
 * Defines a test for each program and faulty twin of the given kind, slow or quick. Every program must also compile.
 */
export function testPrograms(kind: 'quick' | 'slow'): void {
  let project: string;
  let diagnostics: string[];

  beforeAll(async () => {
    project = await mkdtemp(join(tmpdir(), 'seaworthy-programs-'));
    await cp(PROGRAMS, project, { recursive: true });
    await symlink(MODULES, join(project, 'node_modules'), 'junction');
    await writeFile(join(project, 'package.json'), '{ "type": "module" }');
    const tsc = new TestProcess(
      join(ROOT, 'node_modules/.bin/tsc'),
      ['--pretty', 'false', '--noEmit', 'false'],
      { cwd: project },
    );
    await tsc.exited({ timeoutMs: TIMEOUT_MS });
    diagnostics = tsc.output.split(/\n(?! )/).filter((message) => message !== '');
  });

  afterAll(() => rm(project, { recursive: true }));

  for (const { name, main, needs } of listPrograms().filter(({ isSlow }) => isSlow === (kind === 'slow')))
    it.skipIf(!needs.every(isInstalled)).concurrent(name, async ({ expect: expectHere }) => {
      const ofProgram = diagnostics.filter((message) => message.startsWith(name));
      expectHere.soft(ofProgram).toEqual([]);
      const script = main.replace(/\.ts$/, '.js');
      const cwd = await mkdtemp(join(project, 'passing', 'run-'));
      if (main !== name) await cp(join(project, name), cwd, { recursive: true });
      const file = main === name ? join(project, script) : basename(script);
      const program = new TestProcess(process.execPath, [file], { cwd, env: environmentIn(cwd) });
      expectHere(await program.exited({ timeoutMs: TIMEOUT_MS }), program.output.slice(-5000)).toBe(0);
    });

  for (const twin of FAULTY_TWINS.filter(({ isSlow }) => isSlow === (kind === 'slow')))
    for (const topology of ['cluster', 'application'])
      it.concurrent(`faulty twin with ${twin.name}: ${topology}`, async ({ expect: expectHere }) => {
        const cwd = await mkdtemp(join(project, 'run-'));
        const program = startTwin(project, cwd, twin, topology);
        const code = await program.exited({ timeoutMs: TIMEOUT_MS });
        const output = program.output.slice(-5000);
        const file = join(cwd, 'store/latest/results.json');
        expectHere({ code, hasResults: existsSync(file) }, output).toEqual({ code: 1, hasResults: true });
        const { verdict, checks, application } = JSON.parse(await readFile(file, 'utf8')) as Results;
        expectHere(verdict, output).toBe('invalid');
        // Check the twin's own checker, because a crash or an outage would make the run invalid too.
        expectHere(checks.find(({ name }) => name === twin.check)?.verdict, output).toBe('invalid');
        expectHere(application === undefined ? 'cluster' : 'application', output).toBe(topology);
      });

  it('the type declarations of the packages and the shared support files compile', () => {
    expect(diagnostics.filter((message) => !message.startsWith('passing'))).toEqual([]);
  });
}
