import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';

import { expect, it } from 'vitest';

import { activeResources, untilReleased } from './active-resources.ts';

it('untilReleased names the resources that are still active, and waits until they are released', async () => {
  const timer = setInterval(() => undefined, 60_000);
  const others = activeResources();
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const child = spawn(process.execPath, ['-e', 'process.stdin.resume()']);
  try {
    for (const kind of ['timer', 'listening socket', 'child process'])
      await expect(untilReleased([], 0)).rejects.toThrow(kind);
  } finally {
    clearInterval(timer);
    server.close();
    child.kill();
  }
  await untilReleased(others);
  expect(child.signalCode).toBe('SIGTERM');
});
