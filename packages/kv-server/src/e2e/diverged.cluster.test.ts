import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import type { Warning } from '@seaworthy/replica/internal';
import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished, vi } from 'vitest';

import { KvStateMachine } from '../machine/kv-state-machine.ts';
import type { KvServer } from '../server/kv-server.ts';
import { ServerCluster } from '../testing/server-cluster.ts';

async function textOf(server: KvServer, path: string): Promise<string> {
  return await (await fetch(server.clientUrl + path)).text();
}

async function metricOf(server: KvServer, name: string): Promise<number> {
  const lines = (await textOf(server, '/metrics')).split('\n');
  return Number(lines.find((line) => line.startsWith(`seaworthy_${name} `))?.split(' ')[1]);
}

/**
 * Simulates faulty memory. The first server that applies the value `sound` stores `wrong` instead, then and every time
 * afterwards.
 */
function damageOneServer(): void {
  const { apply } = KvStateMachine.prototype;
  const damaged = new Set<KvStateMachine>();
  const spy = vi.spyOn(KvStateMachine.prototype, 'apply').mockImplementation(function (
    this: KvStateMachine,
    entries,
  ) {
    const altered = entries.map((entry) => {
      const data = Buffer.from(entry.data);
      const at = data.indexOf('sound');
      if (at >= 0 && damaged.size === 0) damaged.add(this);
      if (at >= 0 && damaged.has(this)) data.write('wrong', at);
      return { ...entry, data };
    });
    return apply.call(this, altered);
  });
  onTestFinished(() => spy.mockRestore());
}

it('all servers report a server whose data differs, until that server has been replaced', async () => {
  const cluster = await ServerCluster.create();
  onTestFinished(() => cluster.close());
  const warnings: string[] = [];
  const onWarning = ({ code, message }: Warning): void =>
    void (code === 'diverged' && warnings.push(message));
  const options = { compareEveryMs: 100, electionTimeoutMs: 500, onWarning };
  const servers = await cluster.startThree(options);
  for (const server of servers)
    await until('a comparison', () => metricOf(server, 'compared_index'), { accept: (index) => index > 0 });
  expect(warnings).toEqual([]);

  damageOneServer();
  await until('a write', async () => {
    const url = `${(await cluster.leader()).clientUrl}/v1/kv/key`;
    const headers = { 'content-type': 'application/json' };
    return (await fetch(url, { method: 'PUT', headers, body: '{"value":"sound"}' })).ok;
  });
  const isWrong = async (server: KvServer): Promise<boolean> =>
    (await textOf(server, '/v1/kv/key?consistency=serializable')).includes('wrong');
  const damaged = await until(
    'a damaged server',
    async () => servers[(await Promise.all(servers.map(isWrong))).indexOf(true)],
  );
  const name = damaged.status()?.node as string;
  for (const server of servers) {
    await until('the condition', () => textOf(server, '/readyz?verbose'), {
      accept: (text) => text.includes(`the data of ${name} differs from that of the majority`),
    });
    expect(await metricOf(server, 'diverged_members')).toBe(1);
    expect((await textOf(server, '/health?serializable=true')).includes('ALARM CORRUPT')).toBe(
      server === damaged,
    );
    expect(await metricOf(server, 'condition{name="diverged"}')).toBe(1);
  }
  expect(warnings).toHaveLength(3);

  await cluster.stop(name);
  await rm(join(cluster.directory, name), { recursive: true });
  const replacement = await cluster.start(name, options);
  await until('a comparison', () => metricOf(replacement, 'compared_index'), {
    accept: (index) => index > 0,
  });
  for (const server of cluster.servers.values())
    await until(
      'the end of the condition',
      async () => (await metricOf(server, 'condition{name="diverged"}')) === 0,
    );
  expect(await isWrong(replacement)).toBe(false);
});
