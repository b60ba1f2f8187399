import { once } from 'node:events';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished, vi } from 'vitest';

import { runProgram } from './run-program.test.support.ts';

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('keeps the newest backup of a series, and those that somebody named', async () => {
  const answer = { cluster: 'c', id: 'i', revision: 1, keys: 0, release: '', isLast: true };
  const endpoints = await serve((_, response) => response.end(JSON.stringify(answer)));
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-backups-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const [old, named] = ['2001-01-01T00-00-00Z.seaworthy-backup', 'before-upgrade.seaworthy-backup'];
  for (const name of [old, `${old}.part`, named]) await writeFile(join(folder, name), '');
  let interrupt = (): void => undefined;
  await runProgram({
    args: ['backup', folder, '--every', '1h', '--keep', '1'],
    endpoints,
    onInterruptible: (given) => (interrupt = given),
    type: async (_, screen) => {
      await vi.waitUntil(() => screen().includes('revision 1'), 20_000);
      interrupt();
    },
  });
  expect((await readdir(folder)).sort()).toEqual([
    expect.stringMatching(/^(?!2001).*Z\.seaworthy-backup$/),
    named,
  ]);
});
