import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';

import { until } from '@seaworthy/test-support';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { defineSystem } from '../define-system.ts';
import type { Link } from '../environment.ts';
import { ProxiedNetwork } from './proxied-network.ts';

const HOST = '127.0.0.1';
const AB = { from: 'a', to: 'b' };
const BA = { from: 'b', to: 'a' };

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

const system = defineSystem({ name: 'ends', ports: { client: 7000, peer: 7001 }, command: () => ['unused'] });
const network = new ProxiedNetwork({ system, firstPort: undefined, scratch: tmpdir(), pidsOf: () => [] });
const ends: End[] = [];
const servers: Server[] = [];

beforeAll(() => network.add(['a', 'b', 'c']));
afterEach(async () => {
  for (const { socket } of ends.splice(0)) socket.destroy();
  for (const server of servers.splice(0)) server.close();
  await network.rules.remove('rule');
  await network.cut([]);
});
afterAll(() => network.stop());

const keep = (socket: Socket): End => ends[ends.push(new End(socket)) - 1] as End;
const dial = (link = AB): End =>
  keep(connect({ host: HOST, port: network.locate(link).ports['peer'] as number, allowHalfOpen: true }));

/** Lets the node listen, and returns the list to which its connections are added. */
async function listen(node: string): Promise<End[]> {
  const accepted: End[] = [];
  const server = createServer({ allowHalfOpen: true }, (socket) => accepted.push(keep(socket)));
  servers.push(server);
  await once(server.listen(network.listenAt(node).ports['peer'], HOST), 'listening');
  return accepted;
}

const first = (accepted: readonly End[]): Promise<End> => until('a connection', () => accepted[0]);

async function pair(): Promise<[a: End, b: End]> {
  const accepted = await listen('b');
  return [dial(), await first(accepted)];
}

const loss = ({ from, to }: Link): Promise<number> =>
  until('a loss', async () => (await network.witness()).get(`${from}>${to}`)?.lost || undefined);

describe('without a fault, a proxy', () => {
  it.each(['N', 'PING\r\n', 'INFO {"id":"x"}\r\n', 'GET / HTTP/1.1\r\n'])(
    'forwards and counts %j at once, even if the server speaks first',
    async (text) => {
      const [a, b] = await pair();
      b.socket.write(text);
      await a.receives(text);
      a.socket.write(`${text}${text}`);
      await b.receives(`${text}${text}`);
      expect(Object.fromEntries(await network.witness())).toMatchObject({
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
    const relayed = async (): Promise<number> => (await network.witness()).get('a>b')?.arrived ?? 0;
    b.socket.pause();
    a.socket.end(stream);
    let last = 0;
    await until('the stream to stall', async () => {
      const before = last;
      last = await relayed();
      return last > 0 && last === before;
    });
    expect(last).toBeLessThan(stream.length);
    b.socket.resume();
    await b.ends();
    expect(b.bytes.equals(stream)).toBe(true);
  });

  it('buffers data for a node that is still starting, but resets connections to a node that has gone down', async () => {
    const link = { from: 'a', to: 'late' };
    await network.add(['late']);
    dial(link).socket.end('hello');
    await until('the proxy to be dialled', async () =>
      (await network.rules.callers?.())?.some(({ to }) => to === 'late'),
    );
    const accepted = await listen('late');
    await (await first(accepted)).receives('hello');
    expect(accepted).toHaveLength(1);
    servers.pop()?.close();
    expect(await dial(link).ends()).toBe('ECONNRESET');
  });
});

describe('a cut', () => {
  it('holds back one direction, and delivers it without a gap when it heals', async () => {
    const [a, b] = await pair();
    a.socket.write('before ');
    await b.receives('before ');
    await network.cut([AB]);
    a.socket.write('during ');
    await loss(AB);
    b.socket.write('back');
    await a.receives('back');
    expect(b.bytes.toString()).toBe('before ');
    expect(Object.fromEntries(await network.witness())).toMatchObject({
      'a>b': { arrived: 0, lost: 7 },
      'b>a': { arrived: 4, lost: 0 },
    });
    await network.cut([]);
    a.socket.write('after');
    await b.receives('before during after');
    expect([a.ending, b.ending]).toEqual([undefined, undefined]);
  });

  it('holds back the responses on a connection that the other node has opened', async () => {
    const [a, b] = await pair();
    await network.cut([BA]);
    b.socket.write('response');
    await loss(BA);
    a.socket.write('request');
    await b.receives('request');
    expect(a.bytes).toHaveLength(0);
    await network.cut([]);
    await a.receives('response');
  });

  it('loses nothing of a stream that is too long to be held', async () => {
    const [a, b] = await pair();
    const stream = randomBytes(16 << 20);
    await network.cut([AB]);
    a.socket.end(stream);
    await until('the proxy to fill up', async () => (await loss(AB)) > 1 << 20);
    await network.cut([]);
    expect(await b.ends()).toBe('end');
    expect(b.bytes.equals(stream)).toBe(true);
  });

  it('holds a new connection, and counts the attempt as lost', async () => {
    const accepted = await listen('b');
    await network.cut([AB]);
    dial();
    expect([await loss(AB), accepted.length]).toEqual([60, 0]);
    await network.cut([]);
    await first(accepted);
  });

  it('holds back the end of a stream', async () => {
    const [a, b] = await pair();
    await network.cut([AB]);
    a.socket.end('last');
    await loss(AB);
    b.socket.write('back');
    await a.receives('back');
    expect(b.ending).toBeUndefined();
    await network.cut([]);
    expect([await b.ends(), b.bytes.toString()]).toEqual(['end', 'last']);
  });

  it('stays in force when a rule on its link is removed', async () => {
    const [a] = await pair();
    await network.rules.add('rule', { action: 'drop', links: [AB] });
    await network.cut([AB]);
    await network.rules.remove('rule');
    a.socket.write('held');
    expect(await loss(AB)).toBe(4);
  });

  it.runIf(process.platform === 'linux')(
    'does not take a closed connection of a proxy for a bypass',
    async () => {
      await network.cut([{ from: 'a', to: 'c' }]);
      const [a, b] = await pair();
      a.socket.end();
      await b.ends();
      b.socket.end();
      await a.ends();
      expect(await network.bypasses()).toEqual([]);
    },
  );

  it('shows in the probes, and must name a link between two nodes', async () => {
    await network.cut([AB]);
    expect([await network.probe(AB), await network.probe(BA)]).toEqual([false, true]);
    await expect(network.cut([{ from: 'a', to: 'x' }])).rejects.toThrow(/a>x/);
  });
});
