import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { ManualPage } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { initCommand } from './init-command.ts';

async function init(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-init-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await initCommand(folder, () => undefined);
  return folder;
}

it('init writes the test that the manual shows, which has at most 50 lines', async () => {
  const test = await readFile(join(await init(), 'test.mjs'), 'utf8');
  expect(ManualPage.read('reference/chaos-test-file.md#the-test-that-init-writes').blocks('js')).toEqual([
    test,
  ]);
  expect(test.split('\n').length).toBeLessThanOrEqual(50);
});

it('init refuses to overwrite an existing file', async () => {
  const folder = await init();
  await writeFile(join(folder, 'test.mjs'), 'mine');
  await expect(initCommand(folder, () => undefined)).rejects.toThrow('test.mjs already exists');
  expect(await readFile(join(folder, 'test.mjs'), 'utf8')).toBe('mine');
});
