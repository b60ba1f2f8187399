import { rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, expect, it } from 'vitest';

import { AuditFile } from '../commands/run/audit-file.ts';
import { ServerCluster } from '../testing/server-cluster.ts';

let cluster: ServerCluster;

beforeEach(async () => {
  cluster = await ServerCluster.create();
});

afterEach(() => cluster.close());

it("the server answers HAProxy's health checks, which have no Host header", async () => {
  const statuses = async ({ clientAddress }: { clientAddress: { host: string; port: number } }) => {
    const answers = ['GET /readyz', 'OPTIONS /readyz', 'OPTIONS /'].map((line) => {
      const socket = connect(clientAddress);
      socket.write(`${line} HTTP/1.0\r\n\r\n`);
      return text(socket);
    });
    return (await Promise.all(answers)).map((answer) => Number(answer.split(' ')[1]));
  };
  const server = await cluster.start('n1');
  await server.ready();
  expect(await statuses(server)).toEqual([200, 200, 200]);
  expect(await statuses(await cluster.start('n2', { waitToBeAdded: true }))).toEqual([503, 503, 503]);
});

it.runIf(process.platform === 'linux')(
  'the server reports a deleted data directory and a full audit log',
  async () => {
    const warnings = new Set<string>();
    const file = new AuditFile('/dev/full', () => undefined);
    const server = await cluster.start('n1', {
      audit: { write: (record) => file.write(record), failure: () => file.failure() },
      onWarning: ({ code }) => warnings.add(code),
    });
    await server.ready();
    await rm(join(cluster.directory, 'n1'), { recursive: true, maxRetries: 5 });
    await (await fetch(`${server.clientUrl}/v1/kv/k`, { method: 'DELETE' })).text();
    await until('both warnings', () => warnings.has('data-directory') && warnings.has('audit-log'));
    const health = await (await fetch(`${server.clientUrl}/readyz?verbose`)).text();
    expect(health).toMatch(/was deleted or moved.*cannot be written \(ENOSPC\)/s);
  },
);
