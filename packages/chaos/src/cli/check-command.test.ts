import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { checkCommand } from './check-command.ts';

const READ = { process: 0, type: 'invoke', f: 'get', key: 'k' };

async function check(events: readonly object[], signal: AbortSignal): Promise<[number, ...string[]]> {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-check-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const path = join(folder, 'history.jsonl');
  await writeFile(path, events.map((event) => JSON.stringify(event)).join('\n'));
  const output: string[] = [];
  const print = (text: string): void => void output.push(text);
  const code = await checkCommand(path, { model: 'kv', json: false, timeLimitMs: 60_000, print, signal });
  return [code, ...output];
}

it('ends as unknown when it is interrupted before the history was read', async () => {
  expect(await check([READ], AbortSignal.abort())).toEqual([
    2,
    'UNKNOWN: interrupted before the history was read',
  ]);
});

it('ends as unknown when no operation succeeded', async () => {
  expect(await check([READ, { ...READ, type: 'fail' }], new AbortController().signal)).toEqual([
    2,
    expect.stringMatching(/^UNKNOWN: no operation succeeded/),
  ]);
});
