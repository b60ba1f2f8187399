import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

import { freePort, until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { ProxyNetwork } from './proxy-network.ts';

/** One end of a connection, with all that it has received. */
class End {
  readonly socket: Socket;
  readonly #chunks: Buffer[] = [];
  ending: string | undefined;

  constructor(socket: Socket) {
    this.socket = socket;
    socket.on('data', (chunk: Buffer) => this.#chunks.push(chunk));
    socket.on('end', () => (this.ending ??= 'end'));
    socket.on('error', (error: NodeJS.ErrnoException) => (this.ending ??= error.code));
  }

  get bytes(): Buffer {
    return Buffer.concat(this.#chunks);
  }

  async receives(text: string): Promise<void> {
    await until(JSON.stringify(text), () => this.bytes.length >= text.length);
    expect(this.bytes.toString()).toBe(text);
  }

  ends(): Promise<string> {
    return until('the end of the stream', () => this.ending);
  }
}

describe('a proxy without a fault', () => {
  let network: ProxyNetwork;
  let server: Server;
  let port: number;
  let ends: End[];

  beforeEach(async () => {
    [network, server, ends] = [new ProxyNetwork(), createServer({ allowHalfOpen: true }), []];
    port = await freePort();
    for (const node of ['a', 'b']) await network.add(node, { host: '127.0.0.1', port });
  });
  afterEach(async () => {
    for (const { socket } of ends) socket.destroy();
    await network.stop();
    server.close();
  });

  const keep = (socket: Socket): End => ends[ends.push(new End(socket)) - 1] as End;
  const dial = (): End =>
    keep(connect({ host: '127.0.0.1', port: network.port({ from: 'a', to: 'b' }), allowHalfOpen: true }));
  const accept = async (): Promise<End> => keep(((await once(server, 'connection')) as [Socket])[0]);
  const pair = async (): Promise<[a: End, b: End]> => {
    await once(server.listen(port, '127.0.0.1'), 'listening');
    return [dial(), await accept()];
  };

  it.each(['N', 'PING\r\n', 'INFO {"id":"x"}\r\n', 'GET / HTTP/1.1\r\n'])(
    'forwards and counts %j at once, even if the server speaks first',
    async (text) => {
      const [a, b] = await pair();
      b.socket.write(text);
      await a.receives(text);
      a.socket.write(`${text}${text}`);
      await b.receives(`${text}${text}`);
      expect(Object.fromEntries(network.traffic())).toEqual({
        'a>b': { arrived: 2 * text.length, lost: 0 },
        'b>a': { arrived: text.length, lost: 0 },
      });
    },
  );

  it('forwards a long answer completely after the client has half-closed the connection', async () => {
    const [a, b] = await pair();
    const answer = randomBytes(16 << 20);
    a.socket.end('question');
    expect(await b.ends()).toBe('end');
    b.socket.end(answer);
    expect(await a.ends()).toBe('end');
    expect(a.bytes.equals(answer)).toBe(true);
  });

  it('forwards a reset as a reset', async () => {
    const [a, b] = await pair();
    b.socket.write('last');
    await a.receives('last');
    b.socket.resetAndDestroy();
    expect(await a.ends()).toBe('ECONNRESET');
  });

  it('reads no faster than the receiver does', async () => {
    const [a, b] = await pair();
    const stream = Buffer.alloc(96 << 20, 'stream');
    const relayed = (): number => network.traffic().get('a>b')?.arrived ?? 0;
    b.socket.pause();
    a.socket.end(stream);
    let last = 0;
    await until('the stream to stall', () => {
      const before = last;
      last = relayed();
      return last > 0 && last === before;
    });
    expect(last).toBeLessThan(stream.length);
    b.socket.resume();
    await b.ends();
    expect(b.bytes.equals(stream)).toBe(true);
  });

  it('buffers data for a node that is still starting, but resets connections to a node that has gone down', async () => {
    const early = dial();
    await new Promise<void>((resolve) => {
      early.socket.end('hello', resolve);
    });
    // Wait two turns of the event loop, in which the proxy accepts the connection and its own connection attempt is
    // refused.
    await new Promise(setImmediate).then(() => new Promise(setImmediate));
    server.listen(port, '127.0.0.1');
    await (await accept()).receives('hello');
    server.close();
    expect(await dial().ends()).toBe('ECONNRESET');
  });
});
