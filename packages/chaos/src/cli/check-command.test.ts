import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { checkCommand } from './check-command.ts';

const READ = { process: 0, type: 'invoke', f: 'get', key: 'k' };

async function check(
  events: readonly object[],
  signal: AbortSignal,
  flags = {},
): Promise<[number, ...string[]]> {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-check-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const path = join(folder, 'history.jsonl');
  await writeFile(path, events.map((event) => JSON.stringify(event)).join('\n'));
  const output: string[] = [];
  const print = (text: string): void => void output.push(text);
  const code = await checkCommand(path, {
    model: 'kv',
    json: false,
    timeLimitMs: 60_000,
    print,
    signal,
    ...flags,
  });
  return [code, ...output];
}

it('check reports UNKNOWN if it is interrupted before it has read the history', async () => {
  expect(await check([READ], AbortSignal.abort())).toEqual([
    2,
    'UNKNOWN: interrupted before the history was read',
  ]);
});

it('check reports UNKNOWN if no operation succeeded', async () => {
  expect(await check([READ, { ...READ, type: 'fail' }], new AbortController().signal)).toEqual([
    2,
    expect.stringMatching(/^UNKNOWN: no operation succeeded/),
  ]);
});

it('check applies --isolation to transactions, and refuses that flag for a model without transactions', async () => {
  const events = [[['append', 'x', 1]], [['r', 'x', []]]].map((value) => ({ process: 0, type: 'ok', value }));
  const { signal } = new AbortController();
  const at = (isolation: string, model = 'list-append') => check(events, signal, { model, isolation });
  expect(await at('serializable')).toEqual([0, expect.stringMatching(/^VALID: serializable holds/)]);
  expect(await at('strong-session-serializable')).toEqual([1, expect.stringContaining('T0 -process-> T1')]);
  await expect(at('serializable', 'kv')).rejects.toMatchObject({ code: 'bad_arguments' });
});
