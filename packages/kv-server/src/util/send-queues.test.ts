import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { fstatSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls, createServer as createTlsServer } from 'node:tls';

import { expect, it, onTestFinished } from 'vitest';

import { createAuthority, createCertificate } from '../commands/certs/certificate.ts';
import { readSendQueues, resetConnection, type SendQueues } from './send-queues.ts';

function lineOf(at: number, queued: number, inode: number): string {
  const queue = queued.toString(16).toUpperCase().padStart(8, '0');
  return `${at}: 0100007F:1F90 0100007F:C350 01 ${queue}:00000000 00:00000000 00000000  1000  0 ${inode} 1\n`;
}

// This test notices if Node.js stops keeping a socket's file descriptor in `_handle.fd`.
it.runIf(process.platform === 'linux')(
  "readSendQueues finds a socket's queue in a long table without blocking the event loop",
  async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
    const [socket] = (await once(server, 'connection')) as [Socket & { _handle: { fd: number } }];
    const directory = await mkdtemp(join(tmpdir(), 'send-queues-'));
    onTestFinished(async () => {
      for (const end of [client, socket]) end.destroy();
      server.close();
      await rm(directory, { recursive: true });
    });
    const lines = Array.from({ length: 50_000 }, (_, at) => lineOf(at, at % 2, 0));
    lines.push(lineOf(lines.length, 123_456, fstatSync(socket._handle.fd).ino));
    await writeFile(join(directory, 'tcp'), lines.join(''));
    let ticks = 0;
    let ticker = setImmediate(function tick() {
      ticks++;
      ticker = setImmediate(tick);
    });
    const tables = ['missing', 'tcp'].map((name) => join(directory, name));
    const queues = await new Promise<SendQueues>((resolve) => readSendQueues(resolve, tables));
    clearImmediate(ticker);
    expect([queues.sockets, queues.bytesOf(socket), queues.bytesOf(client)]).toEqual([50_001, 123_456, 0]);
    expect(ticks).toBeGreaterThan(15);
  },
);

// This test notices if Node.js stops keeping the TCP socket below a TLS socket in `_parent`.
it('resetConnection resets a TLS connection instead of closing it gracefully', async () => {
  const validity = { from: Date.now(), to: Date.now() + 86_400_000 };
  const authority = createAuthority('test', validity);
  const { certificate, key } = createCertificate({ name: 'n1', hosts: ['127.0.0.1'] }, validity, authority);
  const server = createTlsServer({ cert: certificate, key }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const client = connectTls({ host: '127.0.0.1', port, ca: authority.certificate });
  const [socket] = (await once(server, 'secureConnection')) as [Socket];
  // The client reads everything first, so that the reset is the only thing that it has left to read.
  socket.write('x');
  await once(client, 'data');
  resetConnection(socket);
  await expect(once(client, 'close')).rejects.toMatchObject({ code: 'ECONNRESET' });
});
