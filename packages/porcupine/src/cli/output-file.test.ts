import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { event, run } from './run.test.support.ts';

const HISTORY = [event(0, 'invoke', 'put', 'a'), event(0, 'ok', 'put', 'a')].join('\n');

async function fileWith(text: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'porcupine-html-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'file'), text);
  return join(folder, 'file');
}

function draw(file: string): ReturnType<typeof run> {
  return run(['check', 'history', '--model', 'kv', '--html', file], HISTORY, { writeFile });
}

it.each([HISTORY, '<!doctype html>\n<title>My page</title>'])('--html does not replace %j', async (text) => {
  const file = await fileWith(text);
  expect(await draw(file)).toEqual({
    code: 254,
    out: '',
    err: expect.stringContaining('is not a picture') as unknown,
  });
  expect(await readFile(file, 'utf8')).toBe(text);
});

it('--html replaces an empty file, and an earlier picture', async () => {
  const file = await fileWith('');
  expect([(await draw(file)).code, (await draw(file)).code]).toEqual([0, 0]);
  expect(await readFile(file, 'utf8')).toContain('<title>Valid: history</title>');
});
