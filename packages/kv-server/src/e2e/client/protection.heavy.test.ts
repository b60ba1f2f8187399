import { connect, type Client } from '@seaworthy/client';
import { formatAddress } from '@seaworthy/replica/internal';
import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { SECRET as secret, ServerCluster } from '../../testing/server-cluster.ts';
import type { KvServer } from '../../server/kv-server.ts';
import type { KvServerOptions } from '../../server/server-options.ts';
import { AWAITS_ACCESS } from '../../service/refusals.ts';

const rootPassword = 'the first password';
const ROOT = { user: 'root', password: rootPassword };
const NAMES = ['n1', 'n2', 'n3'];
const EVERYWHERE = { host: '0.0.0.0', port: 0 };
let cluster: ServerCluster;

beforeEach(async () => {
  cluster = await ServerCluster.create();
});
afterEach(() => cluster.close());

async function clientOf(server: KvServer, login: Partial<typeof ROOT> = {}): Promise<Client> {
  const client = await connect({ endpoints: server.clientUrl, timeoutMs: 30_000, ...login });
  onTestFinished(() => client.close());
  return client;
}

async function withRoot(server: KvServer): Promise<Client> {
  const client = await clientOf(server, ROOT);
  await client.access.setUser('root', { password: rootPassword, roles: ['root'] });
  return client;
}

async function restart(name: string, options: Partial<KvServerOptions>): Promise<KvServer> {
  await cluster.stop(name);
  const server = await cluster.start(name, options);
  await server.ready();
  return server;
}

/** Resolves with the reason for which the server ends by itself. */
async function failureOf(name: string, options: Partial<KvServerOptions> = {}): Promise<string> {
  const server = await cluster.start(name, options);
  return (await until(`${name} to fail`, () => server.failure)).message;
}

/** Starts a node that asks `member` for admission, and resolves with the refusal that it gets. */
async function refusalOfStranger(member: KvServer): Promise<string> {
  const said: string[] = [];
  await cluster.start('stranger', {
    join: [formatAddress(member.peerAddress)],
    onWarning: ({ message }) => said.push(message),
    onFailure: ({ message }) => said.push(message),
  });
  const refusal = await until('a refusal', () => said.find((message) => message.includes('secret')));
  await cluster.stop('stranger');
  expect(member.node?.status().configuration.learners).toEqual([]);
  return refusal;
}

async function statusOfRead(server: KvServer): Promise<number> {
  const response = await fetch(`${server.clientUrl}/v1/kv/a?consistency=serializable`);
  await response.arrayBuffer();
  return response.status;
}

/** The access control of a cluster whose members do not check what protects the ports, as in earlier releases. */
async function uncheckedAccess(server: KvServer): Promise<Client['access']> {
  for (const { service } of cluster.servers.values())
    vi.spyOn(service.privileges.guard, 'whyNotTurned').mockReturnValue(null);
  return (await clientOf(server, ROOT)).access;
}

describe('the peer port', () => {
  it('needs a secret before any API turns access control on', async () => {
    await cluster.startThree({ insecure: true });
    const leader = await cluster.leader();
    const { access } = await withRoot(leader);
    await expect(access.enable()).rejects.toThrow('--secret-file');
    const etcd = await fetch(`${leader.clientUrl}/v3/auth/enable`, { method: 'POST', body: '{}' });
    expect(await etcd.text()).toContain('--secret-file');
    await expect(cluster.start('n4', { rootPassword, join: [] })).rejects.toThrow('--secret-file');
    await expect(cluster.start('n4', { listenPeers: EVERYWHERE })).rejects.toThrow('--secret-file');
  });

  it('needs no secret on a lone node, which then admits nobody', async () => {
    const server = await restart('n1', { rootPassword });
    expect(server.status()?.access).toBe('strict');
    expect(await refusalOfStranger(server)).toContain('access control needs a secret');
    const { members } = await clientOf(server, ROOT);
    await expect(members.add('127.0.0.1:1')).rejects.toThrow('--secret-file');
  });

  it('stops a member that restarts without the secret, and waits for no leader to do so', async () => {
    await cluster.startThree({ secret, rootPassword });
    await cluster.stop('n3');
    expect(await failureOf('n3', { electionTimeoutMs: 60_000 })).toContain('--secret-file');
    await restart('n3', { secret });
  });

  it('gains a secret node by node, and admits no stranger meanwhile', async () => {
    const [first] = (await cluster.startThree()) as [KvServer];
    await withRoot(first);
    await (await uncheckedAccess(first)).enable({ strict: false });
    await until('all to apply it', () =>
      [...cluster.servers.values()].every((each) => each.status()?.access === 'on'),
    );
    await cluster.stop('n1');
    expect(await failureOf('n1')).toContain('--secret-optional');

    const optional = { secret, secretOptional: true };
    const n1 = await restart('n1', optional);
    expect(await refusalOfStranger(n1)).toContain('needs the secret of the cluster');
    expect(await refusalOfStranger(cluster.servers.get('n2') as KvServer)).toContain('needs a secret');
    for (const name of ['n2', 'n3']) await restart(name, optional);
    for (const name of NAMES) await restart(name, { secret });
    expect(cluster.servers.get('n1')?.status()).toMatchObject({ access: 'on', voters: NAMES });
  });

  it('keeps access control off while any member still accepts nodes without the secret', async () => {
    await cluster.startThree({ secret, secretOptional: true });
    const { access } = await withRoot(await restart('n1', { secret }));
    await expect(access.enable()).rejects.toThrow(/n[23]: .*--secret-optional/);
  });
});

describe('a client port that other machines can reach', () => {
  const exposed = { secret, listenClients: EVERYWHERE };

  it('keeps a node from founding a cluster without a root password', async () => {
    await expect(cluster.start('n1', exposed)).rejects.toThrow('--root-password-file');
    await expect(cluster.start('n1', { secret, listenLines: EVERYWHERE })).rejects.toThrow('--insecure');
    await cluster.setMembers(...NAMES);
    expect(await failureOf('n2', exposed)).toContain('--root-password-file');
  });

  it('is refused at a restart while access control is off, and served once it is on', async () => {
    await withRoot(await restart('n1', { secret }));
    await expect(restart('n1', { ...exposed, rootPassword })).rejects.toThrow('seaworthy access on');
    const open = await restart('n1', { ...exposed, insecure: true });
    await (await clientOf(open, ROOT)).access.enable();
    expect(await statusOfRead(await restart('n1', exposed))).toBe(401);
  });

  it('serves nobody before the node knows whether access control is on', async () => {
    await cluster.startThree({ secret });
    await cluster.stop(...NAMES);
    const n1 = await cluster.start('n1', exposed);
    expect(await statusOfRead(n1)).toBe(503);
    // A node that still replays its log answers 503 as well, so the status alone proves nothing.
    expect(n1.service.privileges.guard.whyClosed).toBe(AWAITS_ACCESS);
    await Promise.all(['n2', 'n3'].map((name) => cluster.start(name, { secret })));
    await expect(n1.ready()).rejects.toThrow('--root-password-file');
  });

  it('keeps access control on through every member, and closes if it goes off anyway', async () => {
    const [n1] = (await cluster.startThree({ secret, rootPassword })) as [KvServer];
    const n4 = await restart('n4', { ...exposed, join: [formatAddress(n1.peerAddress)] });
    expect(await statusOfRead(n4)).toBe(401);
    await until('all to have met n4', () =>
      [...cluster.servers.values()].every(({ service }) => service.privileges.guard.whyNotTurned(false)),
    );
    await expect((await clientOf(n1, ROOT)).access.disable()).rejects.toThrow(/n4.*--insecure/);

    await (await uncheckedAccess(n1)).disable();
    await until('n4 to apply it', () => n4.status()?.access === 'off');
    expect([await statusOfRead(n4), n4.isReady]).toEqual([503, false]);
  });
});
