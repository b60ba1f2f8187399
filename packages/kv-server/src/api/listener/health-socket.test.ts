import { link, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { get, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { startServer } from '../../server/kv-server.ts';
import { openHealthSocket } from './health-socket.ts';

describe.skipIf(process.platform === 'win32')('the health socket', () => {
  let directory: string;
  let path: string;
  let warnings: string[];

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'socket-'));
    path = join(directory, 'health');
    warnings = [];
  });
  afterEach(async () => await rm(directory, { recursive: true }));

  const open = (status: number, at = path): Promise<Server | null> =>
    openHealthSocket(
      at,
      () => new Response('', { status }),
      ({ message }) => warnings.push(message),
    );
  const ask = (route = '/livez'): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      get({ socketPath: path, path: route, agent: false }, (response) =>
        resolve(response.resume().statusCode),
      ).on('error', reject);
    });

  it('answers health checks but serves no keys, and closes with the server', async () => {
    const dataDirectory = join(directory, 'data');
    const server = await startServer({ nodeId: 'n1', dataDirectory, healthSocket: path });
    expect([await ask(), await ask('/v1/kv/a')]).toEqual([200, 404]);
    await server.stop();
    await expect(ask()).rejects.toThrow('ENOENT');
  });

  it('replaces the socket of a killed process, but not the socket of a running process', async () => {
    const first = await open(201);
    expect(await open(202)).toBeNull();
    expect(await ask()).toBe(201);
    await link(path, `${path}.kept`);
    await new Promise((resolve) => first?.close(resolve));
    await rename(`${path}.kept`, path);
    const next = await open(203);
    expect(await ask()).toBe(203);
    next?.close();
  });

  it('warns about a path that it cannot use, and deletes no file', async () => {
    await writeFile(path, 'mine');
    for (const at of [path, join(directory, 'x'.repeat(110))]) expect(await open(200, at)).toBeNull();
    expect(warnings).toEqual([expect.stringContaining('EADDRINUSE'), expect.stringContaining('longer')]);
    expect(await readFile(path, 'utf8')).toBe('mine');
  });
});
