import { once } from 'node:events';
import type { AddressInfo } from 'node:net';

import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';

import { ProxyNetwork } from './proxy-network.ts';

/** A node that records what its peers send, and answers each message. */
class Peer {
  readonly server = new WebSocketServer({ port: 0, host: '127.0.0.1' });
  readonly received: string[] = [];
  readonly pings: string[] = [];
  connections = 0;
  closed = 0;

  constructor() {
    this.server.on('connection', (socket) => {
      this.connections += 1;
      socket.on('message', (data: Buffer) => {
        this.received.push(data.toString());
        socket.send(`echo ${data.toString()}`);
      });
      socket.on('ping', (data) => this.pings.push(data.toString()));
      socket.on('close', () => (this.closed += 1));
      socket.on('error', () => undefined);
    });
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  close(): void {
    for (const socket of this.server.clients) socket.terminate();
    this.server.close();
  }
}

/** Resolves when the socket closes. Unlike `once`, it does not reject if the connection is reset. */
const ended = (socket: WebSocket): Promise<void> =>
  new Promise((resolve) => {
    socket.once('close', () => resolve());
  });

describe('a network of proxies', () => {
  let network: ProxyNetwork;
  let a: Peer;
  let b: Peer;
  let sockets: WebSocket[];

  beforeEach(async () => {
    [a, b, sockets, network] = [new Peer(), new Peer(), [], new ProxyNetwork()];
    await Promise.all([a, b].map((peer) => once(peer.server, 'listening')));
    await network.add('a', { host: '127.0.0.1', port: a.port });
    await network.add('b', { host: '127.0.0.1', port: b.port });
  });
  afterEach(async () => {
    for (const socket of sockets) socket.terminate();
    await network.stop();
    a.close();
    b.close();
  });

  const AB = { from: 'a', to: 'b' };
  const BA = { from: 'b', to: 'a' };
  const dial = (link = AB): WebSocket & { heard: string[] } => {
    const socket = Object.assign(new WebSocket(`ws://127.0.0.1:${network.port(link)}/`), {
      heard: [] as string[],
    });
    socket.on('message', (data: Buffer) => socket.heard.push(data.toString()));
    socket.on('error', () => undefined);
    sockets.push(socket);
    return socket;
  };
  const open = async (link = AB): Promise<WebSocket & { heard: string[] }> => {
    const socket = dial(link);
    await once(socket, 'open');
    return socket;
  };
  const loss = (link: string): Promise<boolean> =>
    until(`a loss on ${link}`, () => (network.traffic().get(link)?.lost ?? 0) > 0);

  it('carries messages, pings and large frames unchanged', async () => {
    const socket = await open();
    const large = 'x'.repeat(3_000_000);
    socket.send('small');
    socket.ping('are you there');
    socket.send(large);
    const [pong] = (await once(socket, 'pong')) as [Buffer];
    expect(pong.toString()).toBe('are you there');
    await until('the echo', () => socket.heard.length === 2);
    expect(socket.heard).toEqual(['echo small', `echo ${large}`]);
  });

  it('drops the data on a cut link, and resets the connection when the cut heals', async () => {
    const socket = await open();
    socket.send('before');
    await until('the first message', () => socket.heard.length === 1);
    network.cut([AB]);
    socket.send('lost');
    socket.ping();
    await loss('a>b');
    const closed = ended(socket);
    network.cut([]);
    await closed;
    await until('the end at the other side', () => b.closed === 1);
    expect(b.received).toEqual(['before']);
    const again = await open();
    again.send('after');
    await until('the new connection', () => again.heard.length === 1);
    expect(b.received).toEqual(['before', 'after']);
  });

  it('loses only the responses when only the reverse direction is cut', async () => {
    const socket = await open();
    network.cut([BA]);
    socket.send('heard');
    socket.ping('too');
    await until('both at the other side', () => b.received.length === 1 && b.pings.length === 1);
    await loss('b>a');
    expect(socket.heard).toEqual([]);
    const closed = ended(socket);
    network.cut([]);
    await closed;
  });

  it('keeps a connection on which nothing was lost', async () => {
    const socket = await open();
    network.cut([AB, BA]);
    network.cut([]);
    socket.send('still here');
    await until('the echo', () => socket.heard.length === 1);
    expect(b.connections).toBe(1);
  });

  it('holds new connections during a cut, and completes them once it heals', async () => {
    network.cut([AB]);
    const socket = dial();
    await loss('a>b');
    expect(b.connections).toBe(0);
    expect(socket.readyState).toBe(WebSocket.CONNECTING);
    network.cut([]);
    await once(socket, 'open');
    expect(b.connections).toBe(1);
  });

  it('does not pass on the close of a connection until the cut has healed', async () => {
    const socket = await open();
    network.cut([AB]);
    socket.terminate();
    await ended(socket);
    // Wait for a handshake in the other direction, which would give the close enough time to arrive.
    dial(BA);
    await until('a to be dialled', () => a.connections === 1);
    expect(b.closed).toBe(0);
    network.cut([]);
    await until('the other side to learn of it', () => b.closed === 1);
  });

  it('sends no reset while one of two cuts is still in force', async () => {
    const socket = await open();
    network.cut([AB, BA]);
    socket.send('lost');
    await loss('a>b');
    network.cut([BA]);
    await until('the end at the other side', () => b.closed === 1);
    expect(socket.readyState).toBe(WebSocket.OPEN);
    network.cut([]);
    await ended(socket);
  });

  it('resets a new connection only when the cut has healed', async () => {
    network.cut([AB]);
    await network.rules.add('reset', { action: 'reset', links: [AB] });
    const socket = dial();
    await Promise.race([loss('a>b'), ended(socket)]);
    expect(socket.readyState).toBe(WebSocket.CONNECTING);
    network.cut([]);
    await ended(socket);
  });

  it('reports whether a link is intact', () => {
    network.cut([AB]);
    expect([network.passes(AB), network.passes(BA)]).toEqual([false, true]);
    network.cut([]);
    expect(network.passes(AB)).toBe(true);
    expect(() => network.cut([{ from: 'a', to: 'c' }])).toThrow(/a>c/);
  });

  it('closes a connection whose destination node has gone down', async () => {
    const socket = await open();
    const closed = ended(socket);
    b.close();
    await closed;
    const refused = dial();
    await ended(refused);
  });
});
