import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it } from 'vitest';

import { refusal } from '../../testing/model-store.test.support.ts';
import { decodeTransaction, encodeCommand, type Action } from '../../wire/index.ts';
import { startKeysCli, type KeysCli } from '../keys-cli.test.support.ts';
import type { RunOutput } from '../run-program.test.support.ts';

const BEFORE = { 'c/changed': 'new', 'c/same': '1', 'c/surplus': '1', c0: 'outside' };
const INPUT = inputOf({ 'c/z': '2', 'c/same': '1', 'c/changed': 'old', 'c/added': '1' });
const LINES = 'add\tc/added\nchange\tc/changed\ndelete\tc/surplus\nadd\tc/z\n';

function inputOf(values: Record<string, string>): string {
  return JSON.stringify(Object.entries(values).map(([key, value]) => ({ key, value })));
}

async function startWith(values: Record<string, string>): Promise<KeysCli> {
  const kv = await startKeysCli();
  for (const [key, value] of Object.entries(values)) await kv.out('put', key, value);
  kv.model.pageKeys = 2;
  return kv;
}

function replace(kv: KeysCli, stdin: string, ...flags: string[]): Promise<RunOutput> {
  return kv.run({ args: ['import', '-', '--replace', 'c/', ...flags], stdin });
}

/** Calls `run` before the server handles a transaction's first action. If `run` returns an error code, that is the reply. */
function beforeAction(
  { server }: KeysCli,
  run: (action: Action) => Parameters<typeof refusal>[0] | undefined,
): void {
  const { onRequest } = server;
  server.onRequest = (received) => {
    const { request } = received.command;
    const [action] = request.op === 'txn' ? decodeTransaction(request.body).then : [];
    const code = action && run(action);
    if (code === undefined) onRequest(received);
    else received.reply(refusal(code));
  };
}

it('shows the changes, and makes none without --yes', async () => {
  await using kv = await startWith(BEFORE);
  const { revision } = kv.model;
  expect(await replace(kv, INPUT)).toMatchObject({
    code: 0,
    stdout: `${LINES}would add 2 keys, change 1 and delete 1; 1 unchanged\nnothing was changed; to make these changes, add --yes\n`,
  });
  expect(kv.model.revision).toBe(revision);
});

it('with --yes, deletes the surplus keys and then writes only the keys that differ', async () => {
  await using kv = await startWith(BEFORE);
  const { length } = kv.model.changes;
  expect(await replace(kv, INPUT, '--yes')).toMatchObject({
    code: 0,
    stdout: `${LINES}added 2 keys, changed 1 and deleted 1; 1 unchanged\n`,
  });
  expect(await kv.out('list')).toBe('c/added\t1\nc/changed\told\nc/same\t1\nc/z\t2\nc0\toutside\n');
  const written = kv.model.changes.slice(length).map(({ item }) => Buffer.from(item.key).toString());
  expect(written).toEqual(['c/surplus', 'c/added', 'c/changed', 'c/z']);
});

it('compares with the last value of a repeated key', async () => {
  await using kv = await startWith({ 'c/a': '2' });
  const { stdout } = await replace(kv, '{"key":"c/a","value":"1"}{"key":"c/a","value":"2"}', '--yes');
  expect(stdout).toBe('added 0 keys, changed 0 and deleted 0; 1 unchanged\n');
});

it('prints keys safely, as text and as JSON', async () => {
  await using kv = await startWith({ 'c/\u001b[2J\n': '' });
  const stdin = '{"keyBase64":"Yy//","value":""}';
  expect((await replace(kv, stdin)).stdout).toContain('delete\t"c/\\u001b[2J\\n"\n');
  const lines = (await replace(kv, stdin, '--json')).stdout.trim().split('\n');
  expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual([
    { action: 'delete', key: 'c/\u001b[2J\n', lease: 0 },
    { action: 'add', keyBase64: 'Yy//', lease: 0 },
    { preview: true, added: 1, changed: 0, deleted: 1, unchanged: 0, expired: 0, conflicts: 0 },
  ]);
});

it('takes [] as no keys, and an empty prefix as all keys', async () => {
  await using kv = await startWith(BEFORE);
  await replace(kv, '[]', '--yes');
  expect(await kv.out('list')).toBe('c0\toutside\n');
  expect((await kv.run({ args: ['import', '--yes', '--replace'], stdin: '[]' })).code).toBe(2);
  await kv.run({ args: ['import', '--replace', '', '--yes'], stdin: inputOf({ a: '1' }) });
  expect(await kv.out('list')).toBe('a\t1\n');
});

it.each([
  ['a key outside the prefix', `${INPUT}\n{"key":"c","value":""}`, 'line 2: the key c is outside the prefix'],
  ['an invalid line', `${INPUT}\n{"key":"c/a"}`, 'line 2 has no value'],
  ['empty input', '\n', 'give [] as the input'],
  ['an export that was cut off', '{"key":"c/a","value":"","more":true}', 'needs the whole input'],
  ['an export that failed', '{"more":true}', 'needs the whole input'],
  ['a listing with further pages', '{"items":[],"next":"/v1/kv?from=b"}', 'needs the whole input'],
  ['an array that was cut off', '[', 'Unexpected end'],
])('refuses %s before it sends anything', async (_, stdin, message) => {
  await using kv = await startKeysCli();
  const { code, stderr } = await replace(kv, stdin, '--yes');
  expect([code, stderr, kv.server.received]).toEqual([2, expect.stringContaining(message), []]);
  expect(stderr).not.toContain('--partial');
});

it.each([
  [['--replace', 'c/', '--partial'], 'cannot be used with'],
  [['--replace', '', '--skip-existing'], 'cannot be used with'],
  [['--yes'], '--yes only confirms --replace'],
])('refuses the flags %j', async (flags, message) => {
  await using kv = await startKeysCli();
  const { code, stderr } = await kv.run({ args: ['import', ...flags], stdin: INPUT });
  expect([code, stderr, kv.server.received]).toEqual([2, expect.stringContaining(message), []]);
});

it('marks keys that have a lease, and leaves an equal key on its lease', async () => {
  await using kv = await startWith({ 'c/gains': '' });
  await kv.out('lease', 'grant', '1h');
  for (const key of ['c/kept', 'c/loses', 'c/other', 'c/surplus'])
    await kv.out('put', key, '', '--lease', '1');
  const expiry = { lease: 7, ttlMs: 5000 };
  const stdin = JSON.stringify([
    { key: 'c/gains', value: '', ...expiry },
    { key: 'c/kept', value: '', ...expiry },
    { key: 'c/loses', value: '' },
    { key: 'c/other', value: 'other', ...expiry },
  ]);
  expect((await replace(kv, stdin)).stdout).toContain(
    'change\tc/gains\nchange\tc/loses\t(lease 1)\nchange\tc/other\t(lease 1)\ndelete\tc/surplus\t(lease 1)\n',
  );
  expect(kv.model.leases.size).toBe(1);
  await replace(kv, stdin, '--yes');
  const lines = (await kv.out('list', '--json')).trim().split('\n');
  expect(lines.map((line) => (JSON.parse(line) as { lease: number }).lease)).toEqual([2, 1, 0, 2]);
});

it('deletes the old value of a key whose new lease ends before the key is written', async () => {
  await using kv = await startWith({ 'c/a': 'new' });
  beforeAction(kv, (action) => (action.do === 'put' ? 'lease_not_found' : undefined));
  expect(await replace(kv, '{"key":"c/a","value":"old","lease":7,"ttlMs":1}', '--yes')).toMatchObject({
    code: 0,
    stdout: 'expired\tc/a\nadded 0 keys, changed 0 and deleted 0; 0 unchanged, 1 expired meanwhile\n',
  });
  expect(await kv.out('list')).toBe('');
});

it('leaves alone and reports the keys that somebody changes after the listing', async () => {
  await using kv = await startWith(BEFORE);
  const raced = ['c/added', 'c/changed', 'c/surplus'];
  beforeAction(kv, () => {
    for (const key of raced.splice(0)) {
      const request = { op: 'put', key: Buffer.from(key), value: Buffer.from('theirs') } as const;
      kv.model.apply(encodeCommand(request));
    }
    return undefined;
  });
  expect(await replace(kv, INPUT, '--yes')).toMatchObject({
    code: 1,
    stdout:
      'conflict\tc/added\nconflict\tc/changed\nconflict\tc/surplus\nadd\tc/z\nadded 1 key, changed 0 and deleted 0; 1 unchanged\n',
    stderr: expect.stringMatching(/^warning: left 3 keys alone.*\nerror: .*condition_failed/) as string,
  });
  expect(await kv.out('list', 'c/')).toBe(
    'c/added\ttheirs\nc/changed\ttheirs\nc/same\t1\nc/surplus\ttheirs\nc/z\t2\n',
  );
});

it('prints what it has done if a write fails', async () => {
  await using kv = await startWith(BEFORE);
  beforeAction(kv, (action) => (action.do === 'put' ? 'quota_exceeded' : undefined));
  expect(await replace(kv, INPUT, '--yes')).toMatchObject({
    code: 1,
    stdout: 'delete\tc/surplus\nadded 0 keys, changed 0 and deleted 1; 1 unchanged\n',
    stderr: expect.stringMatching(/^stopped near the key c\/added.*quota_exceeded/s) as string,
  });
});

it('works at the prompt, with a file', async () => {
  await using kv = await startWith(BEFORE);
  await using folder = await mkdtempDisposable(join(tmpdir(), 'seaworthy-replace-'));
  const file = join(folder.path, 'keys.json');
  await writeFile(file, inputOf({ a: '1' }));
  const { code } = await kv.run({ args: [], stdin: `import '${file}' --replace '' --yes\n` });
  expect([code, await kv.out('list')]).toEqual([0, 'a\t1\n']);
});
