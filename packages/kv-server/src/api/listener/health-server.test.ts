import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { freePort, freePorts, until } from '@seaworthy/test-support';
import { afterEach, beforeEach, expect, it } from 'vitest';

import { startServer } from '../../server/kv-server.ts';

let dataDirectory: string;

beforeEach(async () => (dataDirectory = await mkdtemp(join(tmpdir(), 'seaworthy-health-'))));
afterEach(async () => await rm(dataDirectory, { recursive: true, force: true }));

it('the health port serves only health checks and metrics, and closes with the server', async () => {
  const port = await freePort();
  const server = await startServer({
    nodeId: 'n1',
    dataDirectory,
    listenHealth: { host: '127.0.0.1', port },
  });
  await server.ready();
  const ask = async (path: string): Promise<number> =>
    (await fetch(`http://127.0.0.1:${port}${path}`)).status;
  expect(await ask('/livez')).toBe(200);
  await until('the server to be ready', () => ask('/readyz?verbose'), { accept: (found) => found === 200 });
  for (const path of ['/health', '/readyz/non_learner']) expect(await ask(path)).toBe(200);
  expect(await ask('/metrics')).toBe(200);
  expect(await ask('/v1/status')).toBe(404);
  expect(await ask('/v1/kv/a')).toBe(404);
  await server.stop();
  await expect(ask('/livez')).rejects.toThrow();
});

it('a server leaves no port open if its health port is already in use', async () => {
  const [port = 0, clients = 0] = await freePorts(2);
  const options = {
    nodeId: 'n1',
    listenHealth: { host: '127.0.0.1', port },
    listenClients: { host: '127.0.0.1', port: clients },
  };
  const server = await startServer({
    nodeId: 'n2',
    dataDirectory: join(dataDirectory, 'n2'),
    listenClients: options.listenHealth,
  });
  await expect(startServer({ ...options, dataDirectory: join(dataDirectory, 'n1') })).rejects.toThrow(
    /EADDRINUSE/,
  );
  await expect(fetch(`http://127.0.0.1:${clients}/livez`)).rejects.toThrow();
  await server.stop();
});
