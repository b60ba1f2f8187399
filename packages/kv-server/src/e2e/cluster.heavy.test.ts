import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { ManualPage, until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import type { KvServer } from '../server/kv-server.ts';
import { ServerCluster } from '../testing/server-cluster.ts';

let cluster: ServerCluster;
let directory: string;

beforeEach(async () => {
  cluster = await ServerCluster.create();
  ({ directory } = cluster);
});

afterEach(async () => {
  await cluster.close();
});

interface JsonResponse {
  status: number;
  body: Record<string, unknown>;
}

async function ask(server: KvServer, method: string, path: string, body?: unknown): Promise<JsonResponse> {
  const response = await fetch(server.clientUrl + path, {
    method,
    ...(body === undefined
      ? {}
      : { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }),
  });
  return { status: response.status, body: (await response.json()) as Record<string, unknown> };
}

/** Retries a request until there is a leader. A write whose outcome is unknown is not retried. */
async function persist(
  server: KvServer,
  method: string,
  path: string,
  body?: unknown,
): Promise<JsonResponse> {
  return await until(`an answer to ${method} ${path}`, async () => {
    const response = await ask(server, method, path, body);
    return response.status === 503 ? undefined : response;
  });
}

describe('a cluster of one node', () => {
  it('serves, reports its status, and keeps its data over a restart', async () => {
    const server = await cluster.start('n1');
    await server.ready();
    await server.ready();
    expect((await ask(server, 'PUT', '/v1/kv/a', { value: '1' })).body).toEqual({
      succeeded: true,
      revision: 1,
    });
    // There is a leader by now, but the readiness check may need a moment to confirm that the node has caught
    // up.
    const checks = await persist(server, 'GET', '/readyz?verbose');
    expect(checks.body).toMatchObject({ ready: true });
    expect((await ask(server, 'GET', '/livez')).status).toBe(200);
    const { body: status } = await ask(server, 'GET', '/v1/status?hash=true');
    expect(status).toMatchObject({
      node: 'n1',
      cluster: 'seaworthy',
      role: 'leader',
      leader: 'n1',
      leaderUrl: server.clientUrl,
      revision: 1,
      keys: 1,
      stateHash: expect.stringMatching(/^[0-9a-f]{64}$/) as string,
    });
    const metrics = await (await fetch(`${server.clientUrl}/metrics`)).text();
    const documented = ManualPage.read('operating/monitoring.md#metrics').text;
    const named = (text: string, pattern: RegExp): Set<string | undefined> =>
      new Set([...text.matchAll(pattern)].map(([, name]) => name));
    // These metrics are absent without peers, without a quota, or before the first refusal.
    const exported = named(metrics, /^# TYPE (\w+)/gm)
      .add('etcd_server_quota_backend_bytes')
      .add('seaworthy_raft_match_index')
      .add('seaworthy_refusals_total');
    expect(exported).toEqual(named(documented, /^\| `(\w+)/gm));
    expect(metrics).toMatch(/^seaworthy_requests_total{operation="put"} [1-9]/m);
    const headers = { accept: 'application/openmetrics-text;version=1.0.0,text/plain;q=0.5' };
    const open = await (await fetch(`${server.clientUrl}/metrics`, { headers })).text();
    expect(open).toMatch(
      /^# TYPE seaworthy_requests counter\nseaworthy_requests_total{operation="put"} [1-9]/m,
    );
    expect(open).toMatch(/\n# EOF\n$/);
    await cluster.stop('n1');
    const again = await cluster.start('n1');
    expect((await persist(again, 'GET', '/v1/kv/a')).body).toMatchObject({ value: '1', revision: 1 });
    expect(cluster.events[0]).toMatchObject({ node: 'n1', event: { type: 'started', last: 0 } });
  });

  it('refuses a data directory that another server holds, or that belongs to another cluster', async () => {
    await cluster.start('n1');
    await expect(cluster.start('n1')).rejects.toMatchObject({ code: 'locked' });
    await cluster.stop('n1');
    await expect(cluster.start('n1', { clusterId: 'other' })).rejects.toMatchObject({
      code: 'wrong_cluster',
    });
    await cluster.start('n1');
  });

  it('rejects ready() when it stops before there is a leader', async () => {
    await cluster.setMembers('n1', 'n2');
    const server = await cluster.start('n1');
    const ready = expect(server.ready()).rejects.toMatchObject({ code: 'stopped' });
    await server.stop();
    await ready;
    await expect(server.ready()).rejects.toMatchObject({ code: 'stopped' });
  });

  it('applies its settings by writing them to the log', async () => {
    const limits = { keyBytes: 10, valueBytes: 5, frameBytes: 1000, inFlight: 10 };
    const server = await cluster.start('n1', { limits });
    let tries = 0;
    const refused = await until('an append to be refused', async () => {
      const key = `/v1/kv/${tries++}`;
      await persist(server, 'PUT', key, { value: '123' });
      const response = await ask(server, 'POST', `${key}/append`, { value: '456' });
      return response.status === 200 ? undefined : response;
    });
    expect(refused).toMatchObject({ status: 413, body: { code: 'value_too_large' } });
  });
});

describe('the nodes of a cluster of three', () => {
  it('replicate writes and redirect clients to the leader on request', async () => {
    await cluster.startThree();
    const leader = await cluster.leader();
    const follower = [...cluster.servers.values()].find((server) => server !== leader) as KvServer;
    for (let round = 0; round < 20; round++)
      expect((await persist(follower, 'POST', '/v1/kv/a/append', { value: 'x' })).status).toBe(200);
    expect((await persist(follower, 'GET', '/v1/kv/a')).body['value']).toBe('x'.repeat(20));
    const { body } = await until('the follower to answer a write', async () => {
      const response = await fetch(`${follower.clientUrl}/v1/kv/b`, {
        method: 'PUT',
        body: JSON.stringify({ value: '1' }),
        headers: { 'content-type': 'application/json', 'seaworthy-pass-on': 'false' },
        redirect: 'manual',
      });
      return response.status === 307
        ? { body: (await response.json()) as Record<string, unknown> }
        : undefined;
    });
    expect(body).toMatchObject({ code: 'not_leader', leaderUrl: leader.clientUrl });
    const hashes = await until('all servers to apply all entries', () => {
      const found = [...cluster.servers.values()].map((server) => server.status(true));
      const [first] = found;
      return found.every((status) => status?.applied === first?.last)
        ? found.map((status) => status?.stateHash)
        : undefined;
    });
    expect(new Set(hashes).size).toBe(1);
  });

  it('survive the loss of any one node, which catches up from a snapshot when it returns', async () => {
    const more = { snapshotEveryEntries: 20, keepEntries: 5 };
    await cluster.startThree(more);
    let writes = 0;
    for (const id of ['n1', 'n2', 'n3']) {
      await cluster.stop(id);
      const leader = await cluster.leader();
      for (const end = writes + 40; writes < end; writes++)
        expect((await persist(leader, 'PUT', `/v1/kv/k${writes}`, { value: String(writes) })).status).toBe(
          200,
        );
      const returned = await cluster.start(id, more);
      await until(`${id} to have all keys again`, () => returned.status()?.keys === writes);
    }
    expect(cluster.events.some(({ event }) => event.type === 'snapshot-installed')).toBe(true);
    const [first, second, third] = [...cluster.servers.values()];
    for (const server of [first, second, third] as KvServer[]) {
      const read = await ask(server, 'GET', '/v1/kv/k17?consistency=serializable');
      expect(read.body).toMatchObject({ value: '17' });
    }
  });

  it('hand leadership over when the leader stops, and lose nothing', async () => {
    await cluster.startThree();
    const leader = await cluster.leader();
    const { node } = leader.status() ?? { node: '' };
    await persist(leader, 'PUT', '/v1/kv/a', { value: '1' });
    await cluster.stop(node);
    const next = await cluster.leader();
    expect((await persist(next, 'GET', '/v1/kv/a')).body['value']).toBe('1');
    expect(cluster.events.filter(({ event }) => event.type === 'stopped')).toMatchObject([{ node }]);
  });
});

/** Changes one byte in a node's log, at the first occurrence of this text. */
async function spoil(node: string, text: string): Promise<void> {
  const segment = join(directory, node, 'wal', '0000000000000001.wal');
  const bytes = await readFile(segment);
  const at = bytes.indexOf(text);
  expect(at).toBeGreaterThan(0);
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  await writeFile(segment, bytes);
}

describe('nodes whose logs are all damaged', () => {
  it('repair each other as long as each entry is intact on some running node', async () => {
    await cluster.startThree();
    const leader = await cluster.leader();
    for (let count = 0; count < 20; count++)
      await persist(leader, 'PUT', `/v1/kv/k${count}`, { value: `value ${count} ${'x'.repeat(40)}` });
    const nodes = [...cluster.servers.keys()];
    await cluster.untilSameLog();
    await cluster.stop(...nodes);
    for (const [index, id] of nodes.entries()) {
      await spoil(id, `value ${5 + index} x`);
      await spoil(id, `value ${12 + index} x`);
    }

    // The third node never returns.
    const [one = '', two = ''] = nodes;
    const back = await Promise.all([cluster.start(one), cluster.start(two)]);
    const next = await cluster.leader();
    for (let count = 0; count < 20; count++) {
      const { body } = await persist(next, 'GET', `/v1/kv/k${count}`);
      expect(body['value']).toBe(`value ${count} ${'x'.repeat(40)}`);
    }
    expect(back.map((server) => server.status()?.lost)).toEqual([null, null]);
  });
});

describe('a node whose log is damaged', () => {
  it('repairs its log from its peers and votes again', async () => {
    await cluster.startThree();
    const leader = await cluster.leader();
    for (let count = 0; count < 20; count++)
      await persist(leader, 'PUT', `/v1/kv/k${count}`, { value: 'x'.repeat(50) });
    const [damaged = '', other = ''] = [...cluster.servers]
      .filter(([, server]) => server !== leader)
      .map(([id]) => id);
    await cluster.untilSameLog();
    await cluster.stop(damaged);
    const segment = join(directory, damaged, 'wal', '0000000000000001.wal');
    const bytes = await readFile(segment);
    bytes.writeUInt8(bytes.readUInt8(1200) ^ 1, 1200);
    await writeFile(segment, bytes);

    const sound = [...cluster.servers.keys()];
    await cluster.stop(...sound);
    const warnings: string[] = [];
    const back = await cluster.start(damaged, { onWarning: ({ code }) => warnings.push(code) });
    expect(warnings).toEqual(expect.arrayContaining(['log_damaged']));
    expect((await ask(back, 'GET', '/v1/status')).body).toMatchObject({
      role: 'follower',
      lost: { last: {} },
    });
    const misses = async (): Promise<boolean> =>
      /^seaworthy_raft_has_lost_entries 1$/m.test(await (await fetch(`${back.clientUrl}/metrics`)).text());
    expect(await misses()).toBe(true);

    await Promise.all(sound.map((id) => cluster.start(id)));
    await until('the server to reach revision 20', () => back.status()?.revision === 20);
    expect(back.status()?.lost).toBeNull();
    expect(await misses()).toBe(false);

    // Stop another node, so that an election needs the vote of the repaired node.
    await cluster.stop(other);
    const next = await cluster.leader();
    expect(await persist(next, 'PUT', '/v1/kv/more', { value: '1' })).toMatchObject({ status: 200 });
  });

  it('repairs its log while the other nodes keep running', async () => {
    await cluster.startThree();
    const leader = await cluster.leader();
    for (let count = 0; count < 20; count++)
      await persist(leader, 'PUT', `/v1/kv/k${count}`, { value: `value ${count} ${'x'.repeat(40)}` });
    const follower = [...cluster.servers].find(([, server]) => server !== leader)?.[0] ?? '';
    await until(
      'the server to reach revision 20',
      () => cluster.servers.get(follower)?.status()?.revision === 20,
    );
    await cluster.stop(follower);
    await spoil(follower, 'value 3 x');
    const back = await cluster.start(follower);
    await until('the server to reach revision 20', () => back.status()?.revision === 20);
    expect(back.status()?.lost).toBeNull();
  });
});
