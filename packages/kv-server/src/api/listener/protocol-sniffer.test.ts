import { once } from 'node:events';
import { createServer as createHttpServer, type IncomingMessage } from 'node:http';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

import { VirtualClock } from '@seaworthy/core/testing';
import { afterEach, describe, expect, it } from 'vitest';

import { handToHttp, sniffProtocol } from './protocol-sniffer.ts';

const open: { close(): void }[] = [];
afterEach(() => open.splice(0).forEach((each) => each.close()));

/** Opens a connection, and returns both of its ends. */
async function pair(): Promise<{ client: Socket; server: Socket }> {
  // These options match the HTTP server.
  const listener = createServer({ allowHalfOpen: true, pauseOnConnect: true }).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const client = connect((listener.address() as AddressInfo).port, '127.0.0.1');
  const [server] = (await once(listener, 'connection')) as [Socket];
  open.push(listener, { close: () => client.destroy() }, { close: () => server.destroy() });
  return { client, server };
}

describe('the first bytes of a connection', () => {
  it.each([
    ['PRI * HTTP/2.0\r\n', true],
    ['PUT / HTTP/1.1\r\n', false],
  ])('reveal its protocol, and can be read again: %j', async (text, expected) => {
    const { client, server } = await pair();
    const told = new Promise<boolean>((resolve) => sniffProtocol(server, new VirtualClock(), resolve));
    client.write(text);
    expect(await told).toBe(expected);
    const [read] = (await once(server.resume(), 'data')) as [Buffer];
    expect(read.toString()).toBe(text);
  });

  it('are handed to the HTTP server, which reads the body only on demand', async () => {
    const { client, server } = await pair();
    const http = createHttpServer();
    const body = Buffer.alloc(8 * 1_048_576, 'x');
    const head = `PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n`;
    client.write(Buffer.concat([Buffer.from(head), body]));
    sniffProtocol(server, new VirtualClock(), () =>
      handToHttp(server, () => http.emit('connection', server)),
    );
    const [request] = (await once(http, 'request')) as [IncomingMessage];
    for (let tick = 0; tick < 200; tick++) await new Promise((resolve) => setImmediate(resolve));
    expect(server.bytesRead).toBeLessThanOrEqual(4 * 65_536);
    expect(Buffer.concat((await request.toArray()) as Buffer[]).equals(body)).toBe(true);
  });

  it('count if they arrived while the node was too busy to read them', async () => {
    const { client, server } = await pair();
    const clock = new VirtualClock();
    const deferred: (() => void)[] = [];
    clock.defer = (run) => void deferred.push(run);
    const told: boolean[] = [];
    sniffProtocol(server, clock, (isHttp2) => told.push(isHttp2));
    client.write('PRI * HTTP/2.0\r\n');
    // After a long tick, the event loop fires its timers before it reads from sockets.
    clock.advance(3_000);
    await expect.poll(() => told.length, { timeout: 20_000 }).toBe(1);
    for (const run of deferred) run();
    expect(told).toEqual([true]);
  });

  it('are not required: a silent connection that stays open is treated as HTTP/1.1', async () => {
    const clock = new VirtualClock();
    const told: boolean[] = [];
    const [silent, gone] = [await pair(), await pair()];
    for (const { server } of [silent, gone]) sniffProtocol(server, clock, (isHttp2) => told.push(isHttp2));
    gone.client.end();
    await once(gone.server, 'close');
    clock.advance(3_000);
    expect(told).toEqual([false]);
  });
});
