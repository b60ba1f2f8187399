// Runs the programs in `programs/`, each of which ran on the release that its folder names, as a user's project would.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { cp, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, delimiter, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { TestProcess } from '@seaworthy/test-support';
import { afterAll, beforeAll, expect, it } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const PROGRAMS = fileURLToPath(new URL('programs', import.meta.url));
/** Another built checkout shows that a program did run on its release. */
const MODULES = join(resolve(process.env['RELEASED_PROGRAMS_CHECKOUT'] ?? ROOT), 'node_modules');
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

function listPrograms(): Program[] {
  const releases = readdirSync(PROGRAMS).filter((name) => /^\d/.test(name));
  const names = releases.flatMap((release) =>
    readdirSync(join(PROGRAMS, release)).map((name) => join(release, name)),
  );
  return names
    .filter((name) => basename(name) !== 'support')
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
  // Its client may be there without an engine.
  if (command === 'docker') return process.env['SEAWORTHY_TEST_DOCKER'] === '1';
  return spawnSync('sh', ['-c', 'command -v "$0"', command]).status === 0;
}

/** Defines a test for each of the slow programs, or of the quick ones. Every test also demands that its program compiles. */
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
      const cwd = await mkdtemp(join(project, 'run-'));
      if (main !== name) await cp(join(project, name), cwd, { recursive: true });
      const file = main === name ? join(project, script) : basename(script);
      const env = {
        ...process.env,
        INIT_CWD: cwd,
        PATH: [join(MODULES, '.bin'), process.env['PATH']].join(delimiter),
      };
      const program = new TestProcess(process.execPath, [file], { cwd, env });
      expectHere(await program.exited({ timeoutMs: TIMEOUT_MS }), program.output.slice(-5000)).toBe(0);
    });

  it('the declarations of the packages, and the files that programs share, compile', () => {
    expect(diagnostics.filter((message) => !/^\d[^/]*\/(?!support\/)/.test(message))).toEqual([]);
  });
}
