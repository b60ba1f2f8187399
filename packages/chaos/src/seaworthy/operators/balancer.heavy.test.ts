import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { createClient, type Client, type ClientOptions } from '@seaworthy/client';
import { openBackup, type BackupHeader } from '@seaworthy/client/backup';
import { startServer, type KvServer } from '@seaworthy/kv-server';
import { freePorts, until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

import { Balancer } from './balancer.ts';
const ROOT = { user: 'root', password: 'correct horse' };

async function listen(onConnection: (socket: Socket) => void): Promise<string> {
  const server = createServer(onConnection).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

interface Site {
  readonly directory: string;
  readonly servers: readonly [leader: KvServer, KvServer, KvServer];
  /**
   * The address of a load balancer that passes each connection to the next server in turn, even if that server is down.
   */
  readonly balancer: string;
  /** The URL at which a server really listens. Its advertised address is unreachable. */
  readonly urlOf: (server: KvServer) => string;
  readonly open: (options?: Partial<ClientOptions>) => Client;
}

async function startSite(): Promise<Site> {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-balancer-'));
  const ports = await freePorts(6);
  const at = (position: number) => ({ host: '127.0.0.1', port: ports[position] as number });
  const members = new Map([0, 1, 2].map((position) => [`n${position + 1}`, at(position + 3)]));
  const advertiseClients = await listen((socket) => socket.destroy());
  const started = await Promise.all(
    [...members].map(([nodeId, listenPeers], position) =>
      startServer({
        nodeId,
        members,
        secret: 'the secret of the nodes',
        listenPeers,
        listenClients: at(position),
        advertiseClients,
        dataDirectory: join(directory, nodeId),
      }),
    ),
  );
  onTestFinished(async () => {
    await Promise.all(started.map((server) => server.stop()));
    await rm(directory, { recursive: true });
  });
  await Promise.all(started.map((server) => server.ready()));
  const urlOf = (server: KvServer): string => `http://127.0.0.1:${at(started.indexOf(server)).port}`;
  const relay = await Balancer.open(started.map(urlOf));
  onTestFinished(() => relay.close());
  const balancer = relay.address;
  const open = (options: Partial<ClientOptions> = {}): Client => {
    const client = createClient({
      endpoints: balancer,
      timeoutMs: 60_000,
      attemptTimeoutMs: 10_000,
      ...options,
    });
    onTestFinished(() => client.close());
    return client;
  };
  const client = open();
  for (let key = 0; key < 20; key++) await client.put(`k${key}`, Buffer.alloc(100_000, key));
  const leader = await until('a leader', () => started.find((server) => server.status()?.role === 'leader'));
  const servers = [leader, ...started.filter((server) => server !== leader)] as unknown as Site['servers'];
  return { directory, servers, balancer, urlOf, open };
}

async function readWhole(file: string): Promise<BackupHeader> {
  const { header, chunks } = await openBackup(file, null);
  let bytes = 0;
  for await (const chunk of chunks) bytes += chunk.length;
  expect(bytes).toBeGreaterThan(2_000_000);
  return header;
}

/** Stops all servers except one follower that has applied everything, and returns that follower's address. */
async function loseMajority({ servers: [leader, second, survivor], urlOf }: Site): Promise<string> {
  const last = leader.status()?.last ?? Infinity;
  await until('the survivor to apply all entries', () => (survivor.status()?.applied ?? 0) >= last);
  await Promise.all([leader.stop(), second.stop()]);
  return urlOf(survivor);
}

describe('through a balancer, when the advertised addresses are unreachable', () => {
  it('a backup is complete and current, even if it was interrupted and resumed', async () => {
    const { directory, open } = await startSite();
    const [client, file] = [open(), join(directory, 'backup')];
    const interruption = new AbortController();
    const { signal } = interruption;
    await expect(
      client.backup(file, { signal, onProgress: () => interruption.abort() }),
    ).rejects.toMatchObject({ code: 'aborted' });
    await client.put('later', '');
    await client.backup(file);
    expect(await readWhole(file)).toMatchObject({ revision: 21, keys: 21, possiblyStale: false });
    const again = new AbortController();
    await expect(
      client.backup(file, { signal: again.signal, onProgress: () => again.abort() }),
    ).rejects.toMatchObject({ code: 'aborted' });
    await client.backup(file);
    const { identity } = await client.members.list();
    expect(await readWhole(file)).toMatchObject({ revision: 21, identity });
  });

  it('an interrupted, possibly stale backup is not resumed as a current backup', async () => {
    const { directory, open } = await startSite();
    const [client, file] = [open(), join(directory, 'backup')];
    const interruption = new AbortController();
    const stale = {
      consistency: 'serializable',
      signal: interruption.signal,
      onProgress: () => interruption.abort(),
    } as const;
    await expect(client.backup(file, stale)).rejects.toMatchObject({ code: 'aborted' });
    await client.put('later', '');
    expect(await client.backup(file)).toMatchObject({ revision: 21, possiblyStale: false });
    await expect(client.backup(file, { consistency: 'stale' as never })).rejects.toMatchObject({
      code: 'invalid_argument',
    });
  });

  it('a server tells the client to retry if another server holds the requested backup', async () => {
    const { servers, urlOf } = await startSite();
    const send = async (server: KvServer, method: string, path: string): Promise<Record<string, unknown>> =>
      (await (await fetch(`${urlOf(server)}/v1/backups${path}`, { method })).json()) as Record<
        string,
        unknown
      >;
    const path = `/${String((await send(servers[0], 'POST', '?consistency=serializable'))['id'])}`;
    expect(await send(servers[1], 'GET', `${path}/0`)).toMatchObject({
      code: 'misdirected',
      retryable: true,
    });
    expect(await send(servers[1], 'DELETE', path)).toMatchObject({ code: 'misdirected', retryable: true });
    await send(servers[0], 'DELETE', path);
    expect(await send(servers[0], 'GET', `${path}/0`)).toMatchObject({
      code: 'not_found',
      holder: servers[0].node?.id,
    });
    expect(await send(servers[0], 'POST', '?consistency=stale')).toMatchObject({ code: 'invalid_request' });
  });

  it('the doctor reports a healthy cluster as healthy, and blames only the node that is down', async () => {
    const { servers, open } = await startSite();
    const client = open();
    const examine = async (): Promise<string[]> =>
      (await client.examine())
        .filter(({ about }) => ['nodes', 'quorum', 'addresses'].includes(about))
        .map(({ level, text }) => `${level}: ${text}`);
    expect(await examine()).toEqual([
      'good: all 3 answer',
      expect.stringMatching(/^note: n1, n2, n3: examined through the endpoints/),
      expect.stringMatching(/^good: 3 of 3 voters run/),
    ]);
    const id = servers[2].node?.id;
    await servers[2].stop();
    expect(await examine()).toEqual([
      expect.stringMatching(`^bad: ${id} does not answer`),
      expect.stringMatching(/^note: n\d, n\d: examined/),
      expect.stringMatching(/^bad: 2 of 3 voters run/),
    ]);
  });

  it('changes of users and members have a known outcome while one server is down', async () => {
    const { directory, servers, open } = await startSite();
    const [first, second] = servers.map((server) => server.node?.id);
    await servers[2].stop();
    for (const to of [second, first, second]) {
      const client = open();
      await client.access.setUser(`user-of-${to}`, { roles: [] });
      await client.access.deleteUser(`user-of-${to}`);
      expect(await client.moveLeader(to)).toEqual({ leader: to });
      await client.backup(join(directory, 'backup'));
    }
  });
});

describe('without a majority', () => {
  it('a leader that has not yet noticed the loss of its majority refuses a request for a current backup', async () => {
    const { servers, urlOf } = await startSite();
    await Promise.all([servers[1].stop(), servers[2].stop()]);
    const response = await fetch(`${urlOf(servers[0])}/v1/backups`, { method: 'POST' });
    expect(await response.json()).toMatchObject({ retryable: true });
  });

  it('a surviving node serves a backup only to root, and marks it as possibly stale', async () => {
    const slot = await startSite();
    const { access } = slot.open();
    await access.setUser(ROOT.user, { password: ROOT.password, roles: ['root'] });
    await access.setUser('guest', { password: ROOT.password, roles: [] });
    await access.enable();
    const file = join(slot.directory, 'backup');
    await expect(slot.open({ ...ROOT, user: 'guest' }).backup(file)).rejects.toThrow(/lacks the role root/);
    const endpoints = await loseMajority(slot);
    const take = (who: Partial<ClientOptions>) =>
      slot.open({ endpoints, ...who }).backup(file, { consistency: 'serializable' });
    await expect(take({})).rejects.toMatchObject({ code: 'unauthenticated' });
    await expect(take({ ...ROOT, user: 'guest' })).rejects.toMatchObject({ code: 'permission_denied' });
    await take(ROOT);
    expect(await readWhole(file)).toMatchObject({ keys: 20, possiblyStale: true });
  });

  it.skipIf(spawnSync('etcdctl', ['version']).status !== 0)(
    'a snapshot saved by etcdctl is marked as possibly stale only after the majority is lost',
    async () => {
      const slot = await startSite();
      const file = join(slot.directory, 'snapshot');
      const save = async (endpoint: string): Promise<BackupHeader> => {
        const flags = ['--endpoints', endpoint, '--dial-timeout', '60s', '--command-timeout', '120s'];
        await promisify(execFile)('etcdctl', [...flags, 'snapshot', 'save', file]);
        return await readWhole(file);
      };
      expect(await save(slot.balancer)).toMatchObject({ keys: 20, possiblyStale: false });
      expect(await save(await loseMajority(slot))).toMatchObject({ keys: 20, possiblyStale: true });
    },
  );
});
