import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { afterEach, beforeEach, describe, expect, it } from 'vitest';

const CI = fileURLToPath(new URL('../../.ci', import.meta.url));
const STEPS = 'setup_step build true; step tests true; code_step chaos true';

let scratch: string;

async function shell(script: string, resume = '1'): Promise<string> {
  const env = { ...process.env, CI_RESUME: resume, scratch, logs: scratch, scripts: CI };
  return (await promisify(execFile)('bash', ['-c', script], { cwd: join(scratch, 'clone'), env })).stdout;
}

/** Runs the steps, and returns the names of the steps that were not skipped. */
async function perform(steps: string, resume?: string): Promise<string[]> {
  const output = await shell(`source "$scripts/passed.sh"; source "$scripts/steps.sh"; ${steps}; :`, resume);
  return output.match(/(?<=^(?:ok|FAILED): )\w+/gm) ?? [];
}

const commit = (file: string): string =>
  `echo more >>${file} && git add . && git -c user.name=n -c user.email=e -c commit.gpgsign=false commit -qm more`;

describe.skipIf(process.platform === 'win32')('the steps of a release', () => {
  beforeEach(async () => {
    scratch = await mkdtemp(join(tmpdir(), 'seaworthy-resume-'));
    await mkdir(join(scratch, 'clone', 'docs'), { recursive: true });
    await shell(`git init -q && ${commit('code.ts')}`);
  });
  afterEach(() => rm(scratch, { recursive: true, force: true }));

  it('run again only if they have failed, or if they prepare other steps', async () => {
    expect(await perform('step tests false; code_step chaos true')).toEqual(['tests', 'chaos']);
    expect(await perform(STEPS)).toEqual(['build', 'tests']);
    expect(await perform(STEPS)).toEqual(['build']);
    for (const off of ['', '0']) expect(await perform(STEPS, off)).toEqual(['build', 'tests', 'chaos']);
  });

  it('fail if a background sequence of steps exits with an error', async () => {
    const steps = 'a() { step a true; }; b() { exit 3; }; together a b; summary; :';
    const output = await shell(`source "$scripts/passed.sh"; source "$scripts/steps.sh"; ${steps}`);
    expect(output).toContain('1 passed, 1 failed');
  });

  it('run again if tests were skipped', async () => {
    const steps = "step tests echo ' ↓ a.test.ts: 2 skipped'";
    await perform(steps);
    expect(await perform(steps)).toEqual(['tests']);
  });

  it.each([
    ['README.md', ['build', 'tests']],
    ['docs/picture.png', ['build', 'tests']],
    ['code.ts', ['build', 'tests', 'chaos']],
  ])('run again if they read the changed file %s', async (file, expected) => {
    await perform(STEPS);
    await shell(commit(file));
    expect(await perform(STEPS)).toEqual(expected);
  });

  it.each([
    ['a.sweep.test.ts', ['lint', 'sweeps']],
    ['a.slow.cluster.test.ts', ['lint']],
    ['a.sweep.test.support.ts', ['lint', 'tests', 'sweeps']],
    ['a.test.ts', ['lint', 'tests', 'sweeps']],
  ])('run again only if they run or lint the nightly test that changed: %s', async (file, expected) => {
    const steps = "check_step lint true; step tests true; run_step 'code sweep' sweeps true";
    await perform(steps);
    await shell(commit(file));
    expect(await perform(steps)).toEqual(expected);
  });

  it('are not remembered as passed if files are uncommitted or were changed during a step', async () => {
    await perform(`step tests bash -c '${commit('code.ts')}'`);
    await shell('git reset -q --hard HEAD~1');
    expect(await perform(STEPS)).toEqual(['build', 'tests', 'chaos']);
    await writeFile(join(scratch, 'clone', 'new.ts'), '');
    expect(await perform(STEPS)).toEqual(['build', 'tests', 'chaos']);
  });
});
