import { mkdir, readdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { BackupWriter } from '@seaworthy/client/backup';
import { floorAt } from '@seaworthy/replica/internal';
import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import type { KvServer } from '../../server/kv-server.ts';
import { fetchWhenAvailable } from '../../testing/fetch-when-available.ts';
import { ServerCluster } from '../../testing/server-cluster.ts';
import { EXIT } from '../exit-codes.ts';
import { restore } from './restore.ts';

let cluster: ServerCluster;
let directory: string;

beforeEach(async () => {
  cluster = await ServerCluster.create();
  ({ directory } = cluster);
});

afterEach(async () => {
  vi.restoreAllMocks();
  await cluster.close();
});

async function start(nodeId: string): Promise<KvServer> {
  const server = await cluster.start(nodeId);
  await server.ready();
  return server;
}

async function call(
  server: KvServer,
  method: string,
  path: string,
  body?: unknown,
): Promise<Record<string, unknown>> {
  const response = await fetchWhenAvailable(`${server.clientUrl}/v1/${path}`, {
    method,
    headers: { 'content-type': 'application/json' },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  return (await response.json()) as Record<string, unknown>;
}

async function run(...argv: readonly string[]): Promise<{ code: number; formatted: string }> {
  let formatted = '';
  const spies = [process.stdout, process.stderr].map((stream) =>
    vi.spyOn(stream, 'write').mockImplementation((text) => {
      formatted += String(text);
      return true;
    }),
  );
  const code = await restore(argv);
  for (const spy of spies) spy.mockRestore();
  return { code, formatted };
}

it("a restore creates a new cluster with everything that existed at the backup's revision", async () => {
  const old = await start('old');
  const { lease } = await call(old, 'POST', 'leases', { ttlMs: 60_000 });
  await call(old, 'PUT', 'kv/a', { value: '1' });
  await call(old, 'PUT', `kv/b?lease=${Number(lease)}`, { value: '2' });
  await call(old, 'DELETE', 'kv/a');
  await call(old, 'PUT', 'kv/a', { value: '3' });
  await call(old, 'POST', 'users', { name: 'root', password: 'correct horse', roles: ['root'] });

  const { id, revision, keys } = await call(old, 'POST', 'backups');
  await call(old, 'PUT', 'kv/a', { value: 'later' });
  const file = join(directory, 'backup');
  const about = {
    cluster: 'seaworthy',
    createdAt: 0,
    revision: Number(revision),
    keys: Number(keys),
    release: '',
  };
  const writer = await BackupWriter.create(file, about, null);
  for (;;) {
    const path = `backups/${String(id)}/${writer.count}`;
    const piece = await call(old, 'GET', path);
    expect(await call(old, 'GET', path)).toEqual(piece);
    if (piece['isLast'] === true) break;
    await writer.add(Buffer.from(String(piece['data']), 'base64'));
  }
  await writer.finish();
  expect(await call(old, 'GET', `backups/${String(id)}/${writer.count + 7}`)).toMatchObject({
    code: 'not_found',
  });

  expect(await run(file, '--verify')).toMatchObject({ code: EXIT.ok });
  for (const name of ['lost+found', '.cache'])
    await mkdir(join(directory, 'volume', name), { recursive: true });
  await symlink('volume', join(directory, 'new'));
  const earliest = floorAt(Date.now(), 0);
  const made = await run(file, '--node-id', 'new', '--data-dir', join(directory, 'new'));
  expect(made).toMatchObject({ code: EXIT.ok });
  expect(await readdir(join(directory, 'volume'))).toContain('identity');
  expect(made.formatted).toMatch(/2 keys at revision 4/);
  expect(await run(file, '--node-id', 'new', '--data-dir', join(directory, 'new'))).toMatchObject({
    code: EXIT.configuration,
  });
  const floor = Number(/go on at (\d+)/.exec(made.formatted)?.[1]);
  expect(floor).toBeGreaterThanOrEqual(earliest);
  const renewed = await start('new');
  expect(await call(renewed, 'GET', 'kv/a')).toMatchObject({
    value: '3',
    modRevision: 4,
    revision: floor,
  });
  expect(await call(renewed, 'GET', `leases/${Number(lease)}`)).toMatchObject({ ttlMs: 60_000 });
  expect(await call(renewed, 'GET', 'users')).toMatchObject({ users: [{ name: 'root', hasPassword: true }] });
  expect(await call(renewed, 'PUT', 'kv/c', { value: '4' })).toMatchObject({ revision: floor + 1 });
  const { identity } = await call(renewed, 'GET', 'members');
  expect(identity).not.toBe((await call(old, 'GET', 'members'))['identity']);
});

it('only one server keeps running if a backup was restored separately on every server', async () => {
  const file = join(directory, 'backup');
  const about = { cluster: 'seaworthy', createdAt: 0, revision: 0, keys: 0, release: '' };
  const writer = await BackupWriter.create(file, about, null);
  for await (const chunk of new KvStateMachine().snapshot()) await writer.add(chunk);
  await writer.finish();
  const list = await cluster.setMembers('n1', 'n2', 'n3');
  const failures = new Map<string, string>();
  // In this order, no server finds a rival that takes precedence over it while it is starting.
  for (const name of ['n3', 'n2', 'n1']) {
    const flags = ['--node-id', name, '--data-dir', join(directory, name), '--cluster', list];
    expect(await run(file, ...flags)).toMatchObject({ code: EXIT.ok });
    await (await cluster.start(name, { onFailure: ({ message }) => failures.set(name, message) })).ready();
  }
  await until('two servers to stop', () => failures.size >= 2);
  const refusal = expect.stringContaining('different cluster') as string;
  expect(Object.fromEntries(failures)).toEqual({ n2: refusal, n3: refusal });
});

it('a restore writes nothing if the backup is incomplete or damaged', async () => {
  const file = join(directory, 'backup');
  const writer = await BackupWriter.create(
    file,
    { cluster: 'c', createdAt: 0, revision: 1, keys: 1, release: '' },
    null,
  );
  await writer.add(Buffer.from('nonsense'));
  await writer.finish();
  for (const path of [file, join(directory, 'none')]) {
    const { code } = await run(path, '--node-id', 'n', '--data-dir', join(directory, 'n'));
    expect(code).toBe(path === file ? EXIT.data : EXIT.directory);
  }
  expect(await run(file)).toMatchObject({
    code: EXIT.configuration,
    formatted: expect.stringMatching(/--node-id/) as string,
  });
  expect(await readdir(directory)).toEqual(['backup']);
});

it('restore explains which file it expects when it is given a directory', async () => {
  expect(await run(directory, '--verify')).toEqual({
    code: EXIT.configuration,
    formatted: expect.stringContaining('member/snap/db') as string,
  });
});

it.each([
  ['whose header names another revision', 5, 7, EXIT.data],
  ['whose revisions would soon stop being exact', 2 ** 53 - 9, 2 ** 53 - 9, EXIT.configuration],
])('restore refuses a backup %s', async (_, actual, revision, code) => {
  const [file, machine] = [join(directory, 'backup'), new KvStateMachine()];
  machine.store.skipTo(actual);
  const writer = await BackupWriter.create(
    file,
    { cluster: 'c', createdAt: 0, revision, keys: 0, release: '' },
    null,
  );
  for await (const chunk of machine.snapshot()) await writer.add(chunk);
  await writer.finish();
  expect(await run(file, '--verify')).toMatchObject({ code });
});

it("restore refuses a directory whose folder `restoring` is not a restore's, before it reads the backup", async () => {
  const [target, folder] = [join(directory, 'new'), join(directory, 'new', 'restoring')];
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, 'monday.backup'), '');
  const { code, formatted } = await run(
    join(folder, 'monday.backup'),
    '--node-id',
    'n1',
    '--data-dir',
    target,
  );
  expect([code, formatted]).toEqual([EXIT.configuration, expect.stringContaining('has data already')]);
  expect(await readdir(folder)).toEqual(['monday.backup']);
});

it('a backup names the identity of its cluster, and an index that every change raises', async () => {
  const server = await start('n1');
  const { identity } = await call(server, 'GET', 'members');
  const first = await call(server, 'POST', 'backups');
  await call(server, 'POST', 'leases', { ttlMs: 60_000 });
  const second = await call(server, 'POST', 'backups');
  expect(second).toMatchObject({ identity, revision: first['revision'] });
  expect(second['index']).toBeGreaterThan(Number(first['index']));
});
