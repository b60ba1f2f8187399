import { cp, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { systemClock } from '@seaworthy/core';
import { floorAt } from '@seaworthy/replica/internal';
import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { AHEAD_OF_CLOCK } from '../../machine/entries/succession.ts';
import type { KvServer } from '../../server/kv-server.ts';
import type { KvServerOptions } from '../../server/server-options.ts';
import { ServerCluster } from '../../testing/server-cluster.ts';
import { EXIT } from '../exit-codes.ts';
import { recover } from './recover.ts';

const OPTIONS = { snapshotEveryEntries: 20 };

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

/** Runs the command in this process. */
async function run(...argv: readonly string[]): Promise<{ code: number; out: string; errors: string }> {
  const formatted = { out: '', errors: '' };
  const listen = (stream: NodeJS.WriteStream, name: 'out' | 'errors'): (() => void) => {
    const spy = vi.spyOn(stream, 'write').mockImplementation((text) => {
      formatted[name] += String(text);
      return true;
    });
    return () => spy.mockRestore();
  };
  const ends = [listen(process.stdout, 'out'), listen(process.stderr, 'errors')];
  try {
    return { code: await recover(argv), ...formatted };
  } finally {
    for (const end of ends) end();
  }
}

function start(name: string, options: Partial<KvServerOptions> = {}): Promise<KvServer> {
  return cluster.start(name, { ...OPTIONS, ...options });
}

async function put(server: KvServer, key: string, value: string): Promise<void> {
  await until(`a write of ${key}`, async () => {
    const response = await fetch(`${server.clientUrl}/v1/kv/${key}`, {
      method: 'PUT',
      body: JSON.stringify({ value }),
      headers: { 'content-type': 'application/json' },
    });
    if (response.status !== 200 && response.status !== 503) throw new Error(await response.text());
    return response.status === 200 ? true : undefined;
  });
}

async function get(server: KvServer, key: string): Promise<unknown> {
  return await until(`a read of ${key}`, async () => {
    const response = await fetch(`${server.clientUrl}/v1/kv/${key}`);
    const body = (await response.json()) as { value?: unknown };
    return response.status === 503 ? undefined : body.value;
  });
}

describe('a recovery on a machine whose clock is behind the data', () => {
  it.each([
    { where: 'log', puts: 1 },
    { where: 'snapshot', puts: 30 },
  ])('warns if the $where holds revisions that an earlier recovery has raised', async ({ puts }) => {
    await cluster.setMembers('n1');
    const recoverOnce = () => run(join(directory, 'n1'), '--yes', '--disable-access');
    const first = await start('n1');
    await put(first, 'key', 'old');
    await cluster.stop('n1');
    expect(await recoverOnce()).toMatchObject({ code: EXIT.ok, errors: '' });
    const second = await start('n1');
    for (let count = 0; count < puts; count++) await put(second, 'key', 'new');
    await until('a snapshot', () => puts === 1 || (second.node?.status().snapshot ?? 0) > 0);
    await cluster.stop('n1');

    vi.spyOn(systemClock, 'wallNow').mockReturnValue(Date.now() - 3_600_000);
    expect(await recoverOnce()).toMatchObject({
      code: EXIT.ok,
      errors: `seaworthy-server recover: ${AHEAD_OF_CLOCK}\n`,
    });
  });
});

describe('a cluster that lost two of its three nodes for good', () => {
  it("continues with the third node's data, and admits the old members only after they are emptied", async () => {
    const servers = await cluster.startThree(OPTIONS);
    const [first, , third] = servers as [KvServer, KvServer, KvServer];
    for (let count = 0; count < 50; count++) await put(first, `k${count}`, `value ${count}`);
    await until('the server to reach revision 50', () => third.status()?.revision === 50);
    await cluster.stop('n1', 'n2', 'n3');

    const shown = await run(join(directory, 'n3'));
    expect(shown).toMatchObject({ code: EXIT.ok, errors: '' });
    expect(shown.out).toContain('In the worst case');
    expect(shown.out).toContain(`seaworthy-server recover ${join(directory, 'n3')} --yes\n`);
    const earliest = floorAt(Date.now(), 0);
    const done = await run(join(directory, 'n3'), '--yes', '--json');
    expect(done).toMatchObject({ code: EXIT.ok, errors: '' });
    const { recovered } = JSON.parse(done.out) as { recovered: { member: string; identity: string } };
    expect(recovered.member).toMatch(/^n3\.\.[0-9a-z]{8}$/);

    const alone = await start('n3');
    for (let count = 0; count < 50; count++) expect(await get(alone, `k${count}`)).toBe(`value ${count}`);
    await put(alone, 'new', 'life');

    // Another node turns up with its old data after all. It cannot reach the new cluster, and does not disturb it.
    const refused: string[] = [];
    const stray = await start('n2', { onWarning: ({ message }) => refused.push(message) });
    await until('a warning of the stray server', () => refused.length > 0);
    expect(stray.status()?.leader ?? null).toBe(null);
    await put(alone, 'newer', 'life');
    expect(alone.status()).toMatchObject({ role: 'leader', leader: recovered.member });
    await cluster.stop('n2');

    await rm(join(directory, 'n2'), { recursive: true });
    const { port } = alone.peerAddress;
    const joined = await start('n2', { join: [`127.0.0.1:${port}`] });
    await until('the new member to catch up', () => joined.status()?.revision === alone.status()?.revision);
    expect(await get(joined, 'newer')).toBe('life');
    expect(joined.status()?.revision).toBeGreaterThan(earliest);
  });
});

describe('a cluster whose root cannot log in', () => {
  it('is accessible again after --disable-access, and keeps its keys and users', async () => {
    await cluster.setMembers('n1');
    const before = await start('n1');
    await put(before, 'a', '1');
    const post = (path: string, body: object): Promise<number> =>
      until(`an answer to POST ${path}`, async () => {
        const headers = { 'content-type': 'application/json' };
        const options = { method: 'POST', headers, body: JSON.stringify(body) };
        const { status } = await fetch(`${before.clientUrl}/v1/${path}`, options);
        return status === 503 ? undefined : status;
      });
    await post('users', { name: 'admin', roles: ['root'] });
    expect(await post('access', { enabled: true })).toBe(409);
    await post('tokens', { user: 'admin', note: 'lost' });
    expect(await post('access', { enabled: true })).toBe(200);
    expect(await post('access', { enabled: false })).toBe(401);
    await cluster.stop('n1');

    const data = join(directory, 'n1');
    expect((await run(data, '--disable-access')).out).toContain('--yes --disable-access');
    const { out } = await run(data, '--yes', '--disable-access');
    expect(out).toContain('Access control is off');
    // Without --password, an existing user would keep the forgotten password.
    expect(out).toContain('seaworthy user set NAME --role root --password');
    const after = await start('n1');
    expect(await get(after, 'a')).toBe('1');
    const users: unknown = await (await fetch(`${after.clientUrl}/v1/users`)).json();
    expect(users).toMatchObject({ users: [{ name: 'admin' }] });
  });
});

describe('a recovery that was interrupted between its two writes', () => {
  it('leaves a node that refuses to start and explains how to finish the recovery', async () => {
    const servers = await cluster.startThree(OPTIONS);
    await put(servers[0] as KvServer, 'a', '1');
    await until('the server to reach revision 1', () => servers[2]?.status()?.revision === 1);
    await cluster.stop('n1', 'n2', 'n3');
    const [whole, done] = [join(directory, 'n3'), join(directory, 'done')];
    await cp(whole, done, { recursive: true });
    expect((await run(done, '--yes')).code).toBe(EXIT.ok);
    await cp(join(done, 'note'), join(whole, 'note'));

    await expect(start('n3')).rejects.toThrow(/was interrupted.* seaworthy-server recover --yes/);
    expect((await run(whole)).out).toContain('was interrupted');
    expect((await run(whole, '--yes')).code).toBe(EXIT.ok);
    expect(await get(await start('n3'), 'a')).toBe('1');
  });
});

describe('a directory written by the first release, which has no note file,', () => {
  it('can be recovered, too', async () => {
    const servers = await cluster.startThree(OPTIONS);
    for (let count = 0; count < 30; count++) await put(servers[0] as KvServer, `k${count}`, 'kept');
    await until('the server to reach revision 30', () => servers[1]?.status()?.revision === 30);
    await cluster.stop('n1', 'n2', 'n3');
    await rm(join(directory, 'n2', 'note'));
    expect((await run(join(directory, 'n2'))).out).toContain('the cluster was formed without one');
    expect((await run(join(directory, 'n2'), '--yes')).code).toBe(EXIT.ok);
    const alone = await start('n2');
    for (let count = 0; count < 30; count++) expect(await get(alone, `k${count}`)).toBe('kept');
  });
});

describe('directories that cannot be recovered', () => {
  it.each([
    ['nothing', [], EXIT.configuration, 'missing required argument'],
    ['an unknown flag', ['--force', 'n1'], EXIT.configuration, "unknown option '--force'"],
    ['a path that leads nowhere', ['nowhere'], EXIT.directory, 'expected a directory'],
    ['a file', ['file'], EXIT.directory, 'expected a directory'],
    ['a directory of something else', ['empty'], EXIT.data, 'not the data directory of a node'],
  ])('recover refuses an invalid argument: %s', async (_, words, code, message) => {
    await writeFile(join(directory, 'file'), '');
    await mkdir(join(directory, 'empty'));
    const argv = words.map((word) => (word.startsWith('-') ? word : join(directory, word)));
    for (const flags of [[], ['--yes'], ['--json']]) {
      const formatted = await run(...argv, ...flags);
      expect(formatted).toMatchObject({ code, out: '' });
      expect(formatted.errors).toContain(message);
    }
  });

  it('recover refuses a directory that is in use or has never held data', async () => {
    await cluster.setMembers('n1', 'n2', 'n3');
    await start('n1');
    const path = join(directory, 'n1');
    const used = await run(path, '--yes');
    expect(used.code).toBe(EXIT.directory);
    expect(used.errors).toContain(`is in use by process ${process.pid}; stop that server first`);
    await cluster.stop('n1');
    const unborn = await run(path, '--yes');
    expect(unborn.code).toBe(EXIT.data);
    expect(unborn.errors).toContain('n1 never had any data');
  });

  it('directories of clusters that were created separately are refused', async () => {
    for (const name of ['n1', 'n2']) {
      await cluster.setMembers(name);
      const server = await start(name);
      await put(server, 'a', '1');
      await cluster.stop(name);
    }
    const formatted = await run(join(directory, 'n1'), join(directory, 'n2'));
    expect(formatted.code).toBe(EXIT.data);
    expect(formatted.errors).toContain('belong to different clusters');
  });
});
