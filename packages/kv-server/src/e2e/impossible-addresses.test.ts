import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { nodeId } from '@seaworthy/core';
import { expect, it, onTestFinished } from 'vitest';

import { startServer, type KvServer } from '../server/kv-server.ts';
import type { KvServerOptions } from '../server/server-options.ts';

async function statusOf(server: KvServer, method: string, path: string, body: object): Promise<number> {
  const headers = { 'content-type': 'application/json' };
  return (await fetch(server.clientUrl + path, { method, headers, body: JSON.stringify(body) })).status;
}

it.each(['127.0.0.1', '127.0.0.1:99999', '127.0.0.256:1'])(
  'the server refuses to add a member at the invalid address %s',
  async (address) => {
    const dataDirectory = await mkdtemp(join(tmpdir(), 'seaworthy-addresses-'));
    onTestFinished(() => rm(dataDirectory, { recursive: true }));
    const start = async (more: Partial<KvServerOptions> = {}): Promise<KvServer> => {
      const server = await startServer({ nodeId: 'n1', dataDirectory, ...more });
      await server.ready();
      expect(await statusOf(server, 'PUT', '/v1/kv/a', { value: '1' })).toBe(200);
      return server;
    };
    {
      await using server = await start();
      expect(await statusOf(server, 'POST', '/v1/members', { address, unstarted: true })).toBe(400);
      expect(
        await statusOf(server, 'POST', '/v3/cluster/member/add', { peerURLs: [`http://${address}`] }),
      ).toBe(400);
      await server.node?.changeMembership([{ type: 'add-learner', id: nodeId('n2'), address }]);
    }
    await using again = await start({ join: [] });
    expect(await statusOf(again, 'DELETE', '/v1/members/n2', {})).toBe(200);
  },
);
