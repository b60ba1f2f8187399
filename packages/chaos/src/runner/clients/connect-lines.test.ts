import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';

import { expect, it, onTestFinished } from 'vitest';

import { connectLines } from './connect-lines.ts';

async function serve(onSocket: (socket: Socket) => void): Promise<{ host: string; port: number }> {
  const server = createServer((socket) => onSocket(socket.on('error', () => undefined))).listen(
    0,
    '127.0.0.1',
  );
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
}

it('connectLines returns the remaining lines before it reports a closed connection', async () => {
  const lines = await connectLines(await serve((socket) => socket.end('+OK\r\n\r\nlast\n')));
  expect([await lines.next(), await lines.next(), await lines.next()]).toEqual(['+OK', '', 'last']);
  await expect(lines.next()).rejects.toThrow('the connection was closed');
});

it('connectLines stops waiting for a line when the signal is aborted', async () => {
  const abort = new AbortController();
  const lines = await connectLines(await serve((socket) => socket.resume()), abort.signal);
  const line = lines.next();
  abort.abort();
  await expect(line).rejects.toThrow('aborted');
});

it("connectLines talks to a program, and reports the program's standard error when it exits", async () => {
  const lines = await connectLines(['sh', '-c', 'read word; echo "$word!"; echo no such table >&2']);
  lines.write('hello\n');
  expect(await lines.next()).toBe('hello!');
  await expect(lines.next()).rejects.toThrow('no such table');
  await expect(connectLines(['/nowhere/psql'])).rejects.toThrow('ENOENT');
});
