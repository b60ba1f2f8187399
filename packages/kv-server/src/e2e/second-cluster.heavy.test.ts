import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { formatAddress, type Address } from '@seaworthy/replica/internal';
import { freePorts, until } from '@seaworthy/test-support';
import { afterEach, beforeEach, expect, it } from 'vitest';

import type { KvServer } from '../server/kv-server.ts';
import type { KvServerOptions } from '../server/server-options.ts';
import { ServerCluster } from '../testing/server-cluster.ts';

let cluster: ServerCluster;
let addresses: ReadonlyMap<string, Address>;

beforeEach(async () => {
  cluster = await ServerCluster.create();
  const ports = await freePorts(3);
  addresses = new Map(ports.map((port, at) => [`n${at + 1}`, { host: '127.0.0.1', port }]));
});
afterEach(() => cluster.close());

const peer = (name: string): string => formatAddress(addresses.get(name) as Address);

function start(name: string, options: Partial<KvServerOptions> = {}): Promise<KvServer> {
  return cluster.start(name, { listenPeers: addresses.get(name) as Address, peerDetectionMs: 0, ...options });
}

async function post({ clientUrl }: KvServer, path: string, body: object): Promise<string> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`${clientUrl}${path}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  });
  expect(response.ok).toBe(false);
  return await response.text();
}

/** Starts n1 alone, and restarts it with a list. Then the `others` join it. */
async function grow(...others: readonly string[]): Promise<void> {
  await (await start('n1')).ready();
  await cluster.stop('n1');
  await start('n1', { members: addresses });
  const joined = await Promise.all(others.map((name) => start(name, { join: [peer('n1')] })));
  await Promise.all(joined.map((server) => server.ready()));
}

it('a node whose flags name no peer admits no member, until it is restarted as its message says', async () => {
  const n1 = await start('n1');
  await n1.ready();
  const remedy = `Restart n1 with --cluster n1=${peer('n1')},`;
  const said: string[] = [];
  const n2 = await start('n2', { join: [peer('n1')], onWarning: ({ message }) => said.push(message) });
  await start('n3', { join: [] });
  await until('the advice', () => said.some((it) => it.endsWith(`${remedy}n2=${peer('n2')}`)));
  expect(await post(n1, '/v1/members', { address: peer('n3') })).toContain(`${remedy}n3=${peer('n3')}`);
  await cluster.stop('n3');
  expect(await post(n1, '/v1/members', { address: peer('n3'), unstarted: true })).toContain(remedy);
  expect(await post(n1, '/v3/cluster/member/add', { peerURLs: [`http://${peer('n3')}`] })).toContain(remedy);
  expect(n1.status()).toMatchObject({ voters: ['n1'], learners: [] });

  await cluster.stop('n1');
  await start('n1', { members: new Map([...addresses].slice(0, 2)) });
  await n2.ready();
  expect(n2.status()?.voters).toHaveLength(2);
  // With its first flags, it could again form a cluster alone.
  await cluster.stop('n1');
  await expect(start('n1')).rejects.toThrow(`${remedy}n2=${peer('n2')}`);
});

it.each([[['n2']], [['n2', 'n3']]])(
  'the members %j keep running if their wiped first node has formed a cluster, and that node stops',
  async (others) => {
    await grow(...others);
    await cluster.stop(...others, 'n1');
    await rm(join(cluster.directory, 'n1'), { recursive: true });
    const failures: string[] = [];
    const onFailure = ({ message }: Error): void => void failures.push(message);
    await (await start('n1', { onFailure })).ready();
    const warnings: string[] = [];
    const onWarning: KvServerOptions['onWarning'] = ({ code }) => warnings.push(code);
    for (const name of others) await start(name, { join: [peer('n1')], onFailure, onWarning });
    expect(warnings).toContain('rival_cluster');
    await until('n1 to stop', () => failures.length > 0);
    expect(failures).toEqual([expect.stringContaining('contains n1 of a separate cluster')]);
  },
);
