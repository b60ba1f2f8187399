import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { systemClock } from '@seaworthy/core';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { AHEAD_OF_CLOCK } from '../../machine/entries/succession.ts';
import { startServer, type KvServer } from '../../server/kv-server.ts';
import type { KvServerOptions } from '../../server/server-options.ts';
import { freePorts } from '../../testing/free-ports.ts';
import type { Address } from '../../util/address.ts';
import { EXIT } from '../exit-codes.ts';
import { recover } from './recover.ts';

let directory: string;
const running = new Set<KvServer>();

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'seaworthy-recover-'));
});

afterEach(async () => {
  vi.restoreAllMocks();
  await Promise.all([...running].map((server) => server.stop()));
  running.clear();
  await rm(directory, { recursive: true });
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

async function eventually<Value>(poll: () => Value | undefined | Promise<Value | undefined>): Promise<Value> {
  for (;;) {
    const found = await poll();
    if (found !== undefined) return found;
    await new Promise((resolve) => setImmediate(resolve));
  }
}

class Cluster {
  readonly members: ReadonlyMap<string, Address>;

  private constructor(members: ReadonlyMap<string, Address>) {
    this.members = members;
  }

  static async of(...names: readonly string[]): Promise<Cluster> {
    const ports = await freePorts(names.length);
    return new Cluster(new Map(names.map((name, at) => [name, { host: '127.0.0.1', port: ports[at] ?? 0 }])));
  }

  async boot(name: string, more: Partial<KvServerOptions> = {}): Promise<KvServer> {
    const server = await startServer({
      nodeId: name,
      members: this.members,
      listenPeers: this.members.get(name) as Address,
      dataDirectory: join(directory, name),
      heartbeatMs: 20,
      electionTimeoutMs: 150,
      snapshotEveryEntries: 20,
      ...more,
    });
    running.add(server);
    return server;
  }

  bootAll(): Promise<KvServer[]> {
    return Promise.all([...this.members.keys()].map((name) => this.boot(name)));
  }
}

async function halt(...servers: readonly KvServer[]): Promise<void> {
  for (const server of servers) {
    await server.stop();
    running.delete(server);
  }
}

async function put(server: KvServer, key: string, value: string): Promise<void> {
  await eventually(async () => {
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
  return await eventually(async () => {
    const response = await fetch(`${server.clientUrl}/v1/kv/${key}`);
    const body = (await response.json()) as { value?: unknown };
    return response.status === 503 ? undefined : body.value;
  });
}

describe('a recovery on a machine whose clock is behind the data', () => {
  it.each([
    { where: 'log', puts: 1 },
    { where: 'snapshot', puts: 30 },
  ])('warns where the $where holds the numbers of an earlier recovery', async ({ puts }) => {
    const cluster = await Cluster.of('n1');
    const recoverOnce = () => run(join(directory, 'n1'), '--yes', '--disable-access');
    const first = await cluster.boot('n1');
    await put(first, 'key', 'old');
    await halt(first);
    expect(await recoverOnce()).toMatchObject({ code: EXIT.ok, errors: '' });
    const second = await cluster.boot('n1');
    for (let count = 0; count < puts; count++) await put(second, 'key', 'new');
    await eventually(() => (puts === 1 || (second.node?.status().snapshot ?? 0) > 0 ? true : undefined));
    await halt(second);

    vi.spyOn(systemClock, 'wallNow').mockReturnValue(Date.now() - 3_600_000);
    expect(await recoverOnce()).toMatchObject({
      code: EXIT.ok,
      errors: `seaworthy-server recover: ${AHEAD_OF_CLOCK}\n`,
    });
  });
});

describe('a cluster that lost two of its three nodes for good', () => {
  it('goes on with what the third has, refuses the old members, and takes them in when they come back empty', async () => {
    const old = await Cluster.of('n1', 'n2', 'n3');
    const servers = await old.bootAll();
    const [first, , third] = servers as [KvServer, KvServer, KvServer];
    for (let count = 0; count < 50; count++) await put(first, `k${count}`, `value ${count}`);
    await eventually(() => (third.status()?.revision === 50 ? true : undefined));
    await halt(...servers);

    const shown = await run(join(directory, 'n3'));
    expect(shown).toMatchObject({ code: EXIT.ok, errors: '' });
    expect(shown.out).toContain('In the worst case');
    expect(shown.out).toContain(`seaworthy-server recover ${join(directory, 'n3')} --yes\n`);
    const earliest = Date.now() * 1_000;
    const done = await run(join(directory, 'n3'), '--yes', '--json');
    expect(done).toMatchObject({ code: EXIT.ok, errors: '' });
    const { recovered } = JSON.parse(done.out) as { recovered: { member: string; identity: string } };
    expect(recovered.member).toMatch(/^n3\.\.[0-9a-z]{8}$/);

    const alone = await old.boot('n3');
    for (let count = 0; count < 50; count++) expect(await get(alone, `k${count}`)).toBe(`value ${count}`);
    await put(alone, 'new', 'life');

    // Another one turns up with its old data after all. It cannot reach the new cluster, and does not disturb it.
    const refused: string[] = [];
    const stray = await old.boot('n2', { onWarning: ({ message }) => refused.push(message) });
    await eventually(() => (refused.length > 0 ? true : undefined));
    expect(stray.status()?.leader ?? null).toBe(null);
    await put(alone, 'newer', 'life');
    expect(alone.status()).toMatchObject({ role: 'leader', leader: recovered.member });
    await halt(stray);

    await rm(join(directory, 'n2'), { recursive: true });
    const { port } = old.members.get('n3') as Address;
    const joined = await old.boot('n2', { join: [`127.0.0.1:${port}`] });
    await eventually(() => (joined.status()?.revision === alone.status()?.revision ? true : undefined));
    expect(await get(joined, 'newer')).toBe('life');
    expect(joined.status()?.revision).toBeGreaterThan(earliest);
  });
});

describe('a cluster whose root cannot log in', () => {
  it('is open again after --disable-access, with its keys and users', async () => {
    const cluster = await Cluster.of('n1');
    const before = await cluster.boot('n1');
    await put(before, 'a', '1');
    const post = (path: string, body: object): Promise<number> =>
      eventually(async () => {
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
    await halt(before);

    const data = join(directory, 'n1');
    expect((await run(data, '--disable-access')).out).toContain('--yes --disable-access');
    const { out } = await run(data, '--yes', '--disable-access');
    expect(out).toContain('Access control is off');
    // Without --password, a user that exists keeps the forgotten one.
    expect(out).toContain('seaworthy user set NAME --role root --password');
    const after = await cluster.boot('n1');
    expect(await get(after, 'a')).toBe('1');
    const users: unknown = await (await fetch(`${after.clientUrl}/v1/users`)).json();
    expect(users).toMatchObject({ users: [{ name: 'admin' }] });
  });
});

describe('a recovery that was cut short between its two writes', () => {
  it('leaves a node that refuses to start, and says how to finish', async () => {
    const old = await Cluster.of('n1', 'n2', 'n3');
    const servers = await old.bootAll();
    await put(servers[0] as KvServer, 'a', '1');
    await eventually(() => (servers[2]?.status()?.revision === 1 ? true : undefined));
    await halt(...servers);
    const [whole, done] = [join(directory, 'n3'), join(directory, 'done')];
    await cp(whole, done, { recursive: true });
    expect((await run(done, '--yes')).code).toBe(EXIT.ok);
    await cp(join(done, 'note'), join(whole, 'note'));

    await expect(old.boot('n3')).rejects.toThrow(/was interrupted.* seaworthy-server recover --yes/);
    expect((await run(whole)).out).toContain('was interrupted');
    expect((await run(whole, '--yes')).code).toBe(EXIT.ok);
    expect(await get(await old.boot('n3'), 'a')).toBe('1');
  });
});

describe('a directory as the first release left it, without a note', () => {
  it('can be recovered, too', async () => {
    const old = await Cluster.of('n1', 'n2', 'n3');
    const servers = await old.bootAll();
    for (let count = 0; count < 30; count++) await put(servers[0] as KvServer, `k${count}`, 'kept');
    await eventually(() => (servers[1]?.status()?.revision === 30 ? true : undefined));
    await halt(...servers);
    await rm(join(directory, 'n2', 'note'));
    expect((await run(join(directory, 'n2'))).out).toContain('started by release 0.1.0');
    expect((await run(join(directory, 'n2'), '--yes')).code).toBe(EXIT.ok);
    const alone = await old.boot('n2');
    for (let count = 0; count < 30; count++) expect(await get(alone, `k${count}`)).toBe('kept');
  });
});

describe('what cannot be recovered', () => {
  it.each([
    ['nothing', [], EXIT.configuration, 'expected a data directory'],
    ['an unknown flag', ['--force', 'n1'], EXIT.configuration, 'unknown flag --force'],
    ['a path that leads nowhere', ['nowhere'], EXIT.directory, 'expected a directory'],
    ['a file', ['file'], EXIT.directory, 'expected a directory'],
    ['a directory of something else', ['empty'], EXIT.data, 'not the data directory of a node'],
  ])('%s is refused', async (_, words, code, message) => {
    await writeFile(join(directory, 'file'), '');
    await mkdir(join(directory, 'empty'));
    const argv = words.map((word) => (word.startsWith('-') ? word : join(directory, word)));
    for (const flags of [[], ['--yes'], ['--json']]) {
      const formatted = await run(...argv, ...flags);
      expect(formatted).toMatchObject({ code, out: '' });
      expect(formatted.errors).toContain(message);
    }
  });

  it('a directory that a server uses is refused, and so is one that never had data', async () => {
    const cluster = await Cluster.of('n1', 'n2', 'n3');
    const waiting = await cluster.boot('n1');
    const path = join(directory, 'n1');
    const used = await run(path, '--yes');
    expect(used.code).toBe(EXIT.directory);
    expect(used.errors).toContain(`is in use by process ${process.pid}; stop that server first`);
    await halt(waiting);
    const unborn = await run(path, '--yes');
    expect(unborn.code).toBe(EXIT.data);
    expect(unborn.errors).toContain('n1 never had any data');
  });

  it('directories of clusters that were born apart are refused', async () => {
    for (const name of ['n1', 'n2']) {
      const server = await (await Cluster.of(name)).boot(name);
      await put(server, 'a', '1');
      await halt(server);
    }
    const formatted = await run(join(directory, 'n1'), join(directory, 'n2'));
    expect(formatted.code).toBe(EXIT.data);
    expect(formatted.errors).toContain('belong to different clusters');
  });
});
