import { execFile } from 'node:child_process';
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { ManualPage } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
let project: string;

beforeEach(async () => {
  project = await mkdtemp(join(tmpdir(), 'seaworthy-samples-'));
  await symlink(join(root, 'node_modules'), join(project, 'node_modules'), 'junction');
});

afterEach(() => rm(project, { recursive: true }));

async function node(...args: string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, args, { cwd: project, timeout: 120_000 })).stdout;
}

/** Runs the first JavaScript sample of a page or section, and returns what it printed. */
async function runSample(page: ManualPage, ...args: string[]): Promise<string> {
  await writeFile(join(project, 'sample.mjs'), page.blocks('js')[0] ?? '');
  return await node('sample.mjs', ...args);
}

describe('the samples of the manual', () => {
  it('replicate a set that survives a restart', async () => {
    const page = ManualPage.read('guides/embed-raft.md');
    expect(await runSample(page, 'red')).toBe('1\n');
    expect(await runSample(page, 'blue')).toBe('2\n');
  });

  it('grow a bank from one node to three', async () => {
    expect(await node(join(root, 'packages/core/examples/bank.mjs'))).toContain('refused');
  });

  it('check a history, both from the command line and from code', async () => {
    const page = ManualPage.read('guides/check-a-history.md');
    await writeFile(join(project, 'history.jsonl'), page.section('Record').blocks('jsonl').join(''));
    const [command = ''] = page.section('Check').blocks('sh');
    const args = command.trim().replace('npx porcupine ', '').split(' ');
    const [sentence = 'no output is shown'] = page.section('Check').blocks('text');
    await expect(node(join(root, 'packages/porcupine/bin/porcupine.js'), ...args)).rejects.toMatchObject({
      code: 1,
      stdout: expect.stringContaining(sentence.trim()) as unknown,
    });
    expect(await runSample(page)).toBe('invalid\n');
  });

  it('define a model', async () => {
    expect(await runSample(ManualPage.read('reference/checker.md#models-of-the-checker'))).toBe('valid\n');
  });
});
