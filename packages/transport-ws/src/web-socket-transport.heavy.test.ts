import { connect } from 'node:net';

import {
  logIndex,
  nodeId,
  systemClock,
  systemRandom,
  term,
  type Entry,
  type Message,
  type NodeId,
  type TransportHandler,
} from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { until } from '@seaworthy/test-support';
import { afterEach, describe, expect, it } from 'vitest';

import { turnClock } from './turn-clock.test.support.ts';
import { TransportError } from './errors.ts';
import { mutualTls } from './testing/certificate.test.support.ts';
import { SilentProxy } from './testing/silent-proxy.test.support.ts';
import { A, B, C, SocketWorld } from './testing/socket-world.test.support.ts';
import { createWebSocketTransport, type WebSocketTransport } from './web-socket-transport.ts';
import type { WebSocketTransportOptions } from './options.ts';

const cleanUps: (() => Promise<void> | void)[] = [];

afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

function newWorld(defaults: Partial<WebSocketTransportOptions> = {}): SocketWorld {
  const world = new SocketWorld({ clock: turnClock, ...defaults });
  cleanUps.push(() => world.close());
  return world;
}

async function newProxy(targetPort: () => number): Promise<SilentProxy> {
  const proxy = new SilentProxy(targetPort);
  await proxy.open();
  cleanUps.push(() => proxy.close());
  return proxy;
}

interface Heard extends TransportHandler {
  readonly messages: Message[];
  readonly unreachable: { readonly peer: NodeId; readonly atMs: number }[];
}

function handler(onSnapshot: TransportHandler['onSnapshot'] = () => Promise.resolve()): Heard {
  const messages: Message[] = [];
  const unreachable: { peer: NodeId; atMs: number }[] = [];
  return {
    messages,
    unreachable,
    onMessage: (_from, message) => void messages.push(message),
    onUnreachable: (peer) => void unreachable.push({ peer, atMs: turnClock.monotonicNow() }),
    onSnapshotOffer: () => Promise.resolve(0),
    onSnapshot,
  };
}

function heartbeat(round: number): Message {
  return { type: 'heartbeat-response', term: term(1), round };
}

function append(bytes: number): Message {
  const entry: Entry = { index: logIndex(1), term: term(1), kind: 'command', data: new Uint8Array(bytes) };
  const previous = { index: logIndex(0), term: term(0) };
  return { type: 'append-request', term: term(1), previous, entries: [entry], commit: logIndex(0), round: 0 };
}

function isOpen(transport: WebSocketTransport, peer: NodeId): boolean {
  return transport.links().some((link) => link.peer === peer && link.state === 'open');
}

const QUICK = {
  pingIntervalMs: 20,
  maxSilentPings: 4,
  handshakeTimeoutMs: 1_000,
  minBackoffMs: 5,
  maxBackoffMs: 40,
};
const OFFER = {
  term: term(1),
  meta: { index: logIndex(1), term: term(1), id: 's1', configuration: configuration([A, B]) },
};

async function* noChunks(): AsyncGenerator<Uint8Array, void, undefined> {
  // Intentionally empty.
}

describe('a transport with connections to its peers', () => {
  it('notices a peer that fell silent, and reconnects soon after the network heals', async () => {
    const world = newWorld({ limits: QUICK });
    const atB = handler();
    const a = world.create(A);
    const b = world.create(B);
    await world.join(B, b, atB);
    const proxy = await newProxy(() => b.address().port);
    await world.join(A, a, handler());
    a.setPeer(B, proxy.address);
    await until('the connection through the proxy', () => proxy.accepted === 1 && isOpen(a, B));
    proxy.silence();
    await until('the silence to be noticed', () => !isOpen(a, B));
    const dials = proxy.accepted;
    await until('another attempt during the silence', () => proxy.accepted > dials);
    proxy.heal();
    await until('a fresh connection', () => isOpen(a, B));
    a.send(B, heartbeat(1));
    await until('a message after the heal', () => atB.messages.length > 0);
    expect(world.warnings.map(({ code, peer }) => [code, peer])).toContainEqual(['unreachable', B]);
  });

  it('redials a dead outbound connection while the inbound connection still works', async () => {
    const world = newWorld({ limits: QUICK });
    const a = await world.start(A, handler());
    const b = await world.start(B, handler());
    const proxy = await newProxy(() => b.address().port);
    let keepalives = 0;
    a.observeTraffic(() => ({ onSent: () => void keepalives++, onReceived: () => undefined }));
    a.setPeer(B, proxy.address);
    await until('keepalives instead of pings', () => keepalives > 2 && isOpen(a, B) && isOpen(b, A));
    const dials = proxy.accepted;
    proxy.silence();
    proxy.heal();
    await until('a fresh connection', () => proxy.accepted > dials && isOpen(a, B));
    expect(world.warnings.map(({ code, peer }) => [code, peer])).toContainEqual(['unreachable', B]);
  });

  it('abandons a dead connection according to its own limits, even if the peer tolerates a longer silence', async () => {
    const world = newWorld({ limits: QUICK });
    const a = await world.start(A, handler());
    const b = world.create(B, { limits: { ...QUICK, maxSilentPings: 1_000_000 } });
    await world.join(B, b, handler());
    const proxy = await newProxy(() => b.address().port);
    let signs = 0;
    const count = (): void => void signs++;
    a.observeTraffic(() => ({ onSent: count, onRoundTrip: count, onReceived: () => undefined }));
    a.setPeer(B, proxy.address);
    await until('a settled link', () => signs > 5 && isOpen(a, B) && isOpen(b, A));
    const dials = proxy.accepted;
    proxy.silence();
    proxy.heal();
    await until('a fresh connection', () => proxy.accepted > dials && isOpen(a, B));
    expect(world.warnings.map(({ code, peer }) => [code, peer])).toContainEqual(['unreachable', B]);
  });

  it('keeps an idle connection open', async () => {
    const world = newWorld({ limits: QUICK });
    const a = await world.start(A, handler());
    const b = await world.start(B, handler());
    await until('the connections', () => isOpen(a, B) && isOpen(b, A));
    const proxy = await newProxy(() => b.address().port);
    a.setPeer(B, proxy.address);
    await until('the connection through the proxy', () => proxy.accepted === 1 && isOpen(a, B));
    const end = turnClock.monotonicNow() + 3 * QUICK.pingIntervalMs * QUICK.maxSilentPings;
    await until('several times the patience to pass', () => turnClock.monotonicNow() > end);
    expect(isOpen(a, B)).toBe(true);
    expect(proxy.accepted).toBe(1);
  });

  it('follows a peer to its new address', async () => {
    const world = newWorld();
    const a = await world.start(A, handler());
    const b = await world.start(B, handler());
    await until('the first connection', () => isOpen(a, B));
    const proxy = await newProxy(() => b.address().port);
    a.setPeer(B, proxy.address);
    await until('the connection through the proxy', () => proxy.accepted === 1 && isOpen(a, B));
    expect(a.links().find(({ peer }) => peer === B)?.address).toBe(proxy.address);
  });

  it('forgets and refuses a removed peer', async () => {
    const world = newWorld({ limits: { minBackoffMs: 5, maxBackoffMs: 20 } });
    const a = await world.start(A, handler());
    const b = await world.start(B, handler());
    await until('the connections', () => isOpen(a, B) && isOpen(b, A));
    a.removePeer(B);
    expect(a.links().map(({ peer }) => peer)).not.toContain(B);
    expect(a.peerFacts(B)).toBeUndefined();
    await until('b to be refused', () =>
      world.warnings.some(({ code, message }) => code === 'unknown_node' && message.includes('not a peer')),
    );
    await expect(a.sendSnapshot(B, OFFER, () => noChunks())).rejects.toMatchObject({
      code: 'unknown_node',
      peer: B,
    });
  });

  it('keeps a slow connection open even if one frame takes longer than the tolerated silence', async () => {
    const world = newWorld({ limits: { pingIntervalMs: 100, maxSilentPings: 8 } });
    const atB = handler();
    const a = await world.start(A, handler());
    const b = await world.start(B, atB);
    const proxy = await newProxy(() => b.address().port);
    a.setPeer(B, proxy.address);
    await until('the connection through the proxy', () => proxy.accepted === 1 && isOpen(a, B));
    proxy.throttle(65_536, 50);
    a.send(B, append(3_000_000));
    await until('the message', () => atB.messages.length === 1 || proxy.accepted > 1);
    expect(proxy.accepted).toBe(1);
  });

  it('sends consecutive messages as one frame, without waiting for the event loop', async () => {
    const world = newWorld();
    const atB = handler();
    const a = await world.start(A, handler());
    const b = await world.start(B, atB);
    await until('the connection', () => isOpen(a, B));
    let bytes = 0;
    let frames = 0;
    const proxy = await newProxy(() => b.address().port);
    a.setPeer(B, proxy.address);
    await until('the connection through the proxy', () => proxy.accepted === 1 && isOpen(a, B));
    const { WebSocket } = await import('ws');
    const original = Reflect.get(WebSocket.prototype, 'send') as (...args: unknown[]) => void;
    cleanUps.push(() => void Reflect.set(WebSocket.prototype, 'send', original));
    Reflect.set(WebSocket.prototype, 'send', function (this: unknown, ...args: unknown[]) {
      frames++;
      bytes += (args[0] as Uint8Array).byteLength;
      original.apply(this, args);
    });
    for (let round = 0; round < 50; round++) a.send(B, heartbeat(round));
    await Promise.resolve();
    expect(frames).toBe(1);
    await until('the messages', () => atB.messages.length === 50);
    expect(atB.messages).toEqual(Array.from({ length: 50 }, (_, round) => heartbeat(round)));
    expect([frames, bytes]).toEqual([1, 1 + 50 * (4 + 18) + 4]);
  });
});

describe('a transport that reaches its limits', () => {
  it('drops messages for a peer that does not read, so that its memory stays bounded', async () => {
    const limits = { maxFrameBytes: 200_000, maxQueueBytes: 1_000_000, unreachableIntervalMs: 100 };
    const world = newWorld({ limits });
    const atA = handler();
    const a = world.create(A);
    const b = world.create(B);
    await world.join(B, b, handler());
    const proxy = await newProxy(() => b.address().port);
    await world.join(A, a, atA);
    a.setPeer(B, proxy.address);
    await until('the connection through the proxy', () => proxy.accepted === 1 && isOpen(a, B));
    proxy.silence();
    let largestQueue = 0;
    const status = () => a.links().find(({ peer }) => peer === B);
    await until('three reports', () => {
      for (let n = 0; n < 10; n++) a.send(B, append(100_000));
      largestQueue = Math.max(largestQueue, status()?.queuedBytes ?? 0);
      return atA.unreachable.filter(({ peer }) => peer === B).length >= 3;
    });
    expect(largestQueue).toBeGreaterThan(500_000);
    expect(largestQueue).toBeLessThan(limits.maxQueueBytes + 1_000);
    expect(status()?.messagesDropped).toBeGreaterThan(10);
  });

  it('drops a message that is too large for a frame, and sends the other messages in several frames', async () => {
    const world = newWorld({ limits: { maxFrameBytes: 10_000 } });
    const atB = handler();
    const a = await world.start(A, handler());
    await world.start(B, atB);
    await until('the connection', () => isOpen(a, B));
    a.send(B, append(10_000));
    for (let n = 0; n < 10; n++) a.send(B, append(4_000));
    await until('the messages that fit', () => atB.messages.length === 10);
    expect(world.warnings.filter(({ code }) => code === 'too_large').map(({ peer }) => peer)).toEqual([B]);
  });
});

describe('handshakes over sockets', () => {
  it.each<[string, Partial<WebSocketTransportOptions>, string]>([
    ['another cluster', { clusterId: 'other' }, 'wrong_cluster'],
    ['another secret', { secret: 'wrong' }, 'unauthenticated'],
  ])('fail on both sides if the peer has %s', async (_what, options, code) => {
    const world = newWorld({ secret: 'right', limits: { minBackoffMs: 5, maxBackoffMs: 20 } });
    const [atA, atB] = [handler(), handler()];
    const a = await world.start(A, atA);
    const b = world.create(B, options);
    await world.join(B, b, atB);
    const refusals = () => world.warnings.filter((warning) => warning.code === code);
    await until('refusals', () => refusals().length >= 4);
    a.send(B, heartbeat(1));
    b.send(A, heartbeat(1));
    expect([...atA.messages, ...atB.messages]).toEqual([]);
    expect(refusals().every(({ retryable }) => !retryable)).toBe(true);
    expect(a.peerFacts(B)).toBeUndefined();
    await expect(a.sendSnapshot(B, OFFER, () => noChunks())).rejects.toMatchObject({ code, peer: B });
    const c = await world.start(C, handler());
    await until('a connection with an honest node', () => isOpen(a, C) && isOpen(c, A));
  });

  it('let a newer connection from the same peer replace the older connection', async () => {
    const world = newWorld();
    const b = await world.start(B, handler());
    const first = await world.start(A, handler());
    await until('the first connection', () => isOpen(first, B));
    const impostor = world.create(A, { listen: { host: '127.0.0.1', port: 0 } });
    impostor.setPeer(B, world.addressOf(B));
    await impostor.start(handler());
    await until('the first to be told', () => world.warnings.some(({ code }) => code === 'superseded'));
    expect(b.peerFacts(A)).toEqual({});
  });
});

describe('snapshots over sockets', () => {
  it('fail with error codes that say whether a retry can help', async () => {
    const world = newWorld();
    const a = await world.start(A, handler());
    const busy = Object.assign(new Error('busy'), { retryable: true });
    await world.start(
      B,
      handler(() => Promise.reject(busy)),
    );
    await world.start(
      C,
      handler(() => Promise.reject(new Error('no'))),
    );
    await expect(a.sendSnapshot(B, OFFER, () => noChunks())).rejects.toMatchObject({
      code: 'refused',
      retryable: true,
    });
    await expect(a.sendSnapshot(C, OFFER, () => noChunks())).rejects.toMatchObject({
      code: 'refused',
      retryable: false,
    });
    const voters = Array.from({ length: 2_000 }, (_, n) => nodeId(`node-${n}`));
    const large = { ...OFFER, meta: { ...OFFER.meta, configuration: configuration(voters) } };
    await expect(a.sendSnapshot(B, large, () => noChunks())).rejects.toMatchObject({ code: 'too_large' });
    await a.close();
    await expect(a.sendSnapshot(B, OFFER, () => noChunks())).rejects.toMatchObject({ code: 'closed' });
  });

  it('succeed even if the receiver takes longer than the tolerated silence', async () => {
    const world = newWorld({ limits: QUICK });
    const a = await world.start(A, handler());
    let store: () => void = () => undefined;
    let begun = false;
    const stored = new Promise<void>((resolve) => (store = resolve));
    await world.start(
      B,
      handler(() => {
        begun = true;
        return stored;
      }),
    );
    const sending = a.sendSnapshot(B, OFFER, () => noChunks());
    await until('the receiver to begin', () => begun);
    const end = turnClock.monotonicNow() + 3 * QUICK.pingIntervalMs * QUICK.maxSilentPings;
    await until('several times the patience to pass', () => turnClock.monotonicNow() > end);
    store();
    await expect(sending).resolves.toBeUndefined();
  });

  it('fail on both sides when the network falls silent', async () => {
    const world = newWorld({ limits: QUICK });
    const a = world.create(A);
    const b = world.create(B);
    let begun = false;
    let failure: unknown = null;
    await world.join(
      B,
      b,
      handler(async (_from, _offer, _offset, chunks) => {
        begun = true;
        try {
          for await (const chunk of chunks) begun ||= chunk.byteLength > 0;
        } catch (error) {
          failure = error;
          throw error;
        }
      }),
    );
    const proxy = await newProxy(() => b.address().port);
    await world.join(A, a, handler());
    a.setPeer(B, proxy.address);
    async function* stuck(): AsyncGenerator<Uint8Array, void, undefined> {
      yield new Uint8Array(1);
      await new Promise(() => undefined);
    }
    const sending = a.sendSnapshot(B, OFFER, () => stuck());
    sending.catch(() => undefined);
    await until('the receiver to begin', () => begun);
    proxy.silence();
    await expect(sending).rejects.toMatchObject({ code: 'unreachable', retryable: true, peer: B });
    await until('the receiver to notice', () => failure instanceof TransportError);
  });
});

describe('createWebSocketTransport', () => {
  const options: WebSocketTransportOptions = {
    id: A,
    clusterId: 'test',
    listen: { host: '127.0.0.1', port: 0 },
    peers: {},
    clock: systemClock,
    random: systemRandom,
    onWarning: () => undefined,
  };

  it.each<[string, object, RegExp]>([
    ['an id that is none', { id: '-' }, /expected a node id/],
    ['an empty cluster id', { clusterId: '' }, /expected a cluster id/],
    [
      'a port out of range',
      { listen: { host: 'localhost', port: 70_000 } },
      /expected a port from 0 to 65535/,
    ],
    ['an empty secret', { secret: '' }, /expected a secret of at least one byte/],
    ['a peer address without a port', { peers: { b: 'host' } }, /expected an address like/],
    ['a peer with a bad name', { peers: { 'b b': 'host:1' } }, /expected node ids/],
    ['facts that are no texts', { facts: { port: 5 } }, /expected a string as fact "port"/],
    ['endless facts', { facts: { a: 'x'.repeat(20_000) } }, /expected at most \d+ bytes of facts/],
    ['an unknown limit', { limits: { maxFrames: 5 } }, /unknown limit "maxFrames"/],
    ['a limit of zero', { limits: { maxQueueBytes: 0 } }, /"maxQueueBytes": expected a number above 0/],
    ['a time that no timer keeps', { limits: { handshakeTimeoutMs: 2 ** 31 } }, /at most 2147483647 milli/],
    ['a queue smaller than a frame', { limits: { maxQueueBytes: 5 } }, /maxQueueBytes to be at least/],
    ['huge chunks', { limits: { snapshotChunkBytes: 2 ** 30 } }, /snapshotChunkBytes to be at most/],
  ])('refuses invalid options: %s', (_what, change, expected) => {
    const create = (): unknown => createWebSocketTransport({ ...options, ...change });
    expect(create).toThrow(expected);
    expect(create).toThrow(TransportError);
  });

  it("leaves the node's own id out of the peers", async () => {
    const transport = createWebSocketTransport({ ...options, peers: new Map([[A, 'localhost:1']]) });
    await transport.start(handler());
    expect(transport.links()).toEqual([]);
    await transport.close();
  });

  it('reports that its address is in use, and can still be closed', async () => {
    const world = newWorld();
    const { port } = (await world.start(A, handler())).address();
    const second = world.create(B, { listen: { host: '127.0.0.1', port } });
    await expect(second.start(handler())).rejects.toMatchObject({ code: 'listen_failed', retryable: true });
    await second.close();
  });

  it('can be started only once, and not after it was closed', async () => {
    const world = newWorld();
    const a = world.create(A);
    expect(() => a.address()).toThrow('does not listen');
    await a.start(handler());
    await expect(a.start(handler())).rejects.toMatchObject({ code: 'closed' });
    const b = world.create(B);
    await b.close();
    await expect(b.start(handler())).rejects.toMatchObject({ code: 'closed' });
  });

  it('listens and dials on IPv6 if the machine supports it', async (context) => {
    const world = newWorld({ listen: { host: '::1', port: 0 } });
    const atB = handler();
    const b = world.create(B);
    try {
      await b.start(atB);
    } catch {
      context.skip('no IPv6 here');
    }
    b.setPeer(A, 'localhost:1');
    const a = world.create(A, { peers: { b: `[::1]:${b.address().port}` } });
    await a.start(handler());
    await until('the connection', () => isOpen(a, B));
    a.send(B, heartbeat(1));
    await until('the message', () => atB.messages.length === 1);
  });
});

describe('TLS', () => {
  it('encrypts, and demands certificates from both sides', async (context) => {
    const tls = mutualTls();
    if (tls === null) return context.skip('no openssl here');
    const world = newWorld({ tls });
    const atB = handler();
    const a = await world.start(A, handler());
    await world.start(B, atB);
    await until('the encrypted connection', () => isOpen(a, B));
    a.send(B, heartbeat(1));
    await until('the message', () => atB.messages.length === 1);
    await expect(a.sendSnapshot(B, OFFER, () => noChunks())).resolves.toBeUndefined();

    const stranger = world.create(C, { tls: { server: tls.server, client: { ca: tls.client.ca } } });
    await world.join(C, stranger, handler());
    await until('the stranger to be refused', () =>
      world.warnings.some(({ peer }) => peer === A || peer === B),
    );
    expect(isOpen(stranger, B)).toBe(false);
  });

  it('can be enabled on one node at a time, and allows certificates to be renewed', async (context) => {
    const [old, tls] = [mutualTls(), mutualTls()];
    if (old === null || tls === null) return context.skip('no openssl here');
    const world = newWorld();
    const plain = await world.start(A, handler());
    const optional = world.create(B, { tls: { ...old, isOptional: true } });
    const atB = handler();
    await world.join(B, optional, atB);
    const bothWays = (): boolean => isOpen(plain, B) && isOpen(optional, A);
    await until('connections between a node without TLS and one with either', bothWays);
    await plain.close();
    optional.renewTls({ ...tls, isOptional: true });
    const strict = world.create(A, { tls });
    await world.join(A, strict, handler());
    await until('encrypted connections', () => isOpen(strict, B) && isOpen(optional, A));
    strict.send(B, heartbeat(1));
    await until('the message', () => atB.messages.length === 1);
  });

  it('refuses a peer whose certificate was not issued for use by a peer', async (context) => {
    const tls = mutualTls();
    if (tls === null) return context.skip('no openssl here');
    const world = newWorld({ tls: { ...tls, admits: ({ subject }) => subject.CN !== 'localhost' } });
    await world.start(A, handler());
    const b = await world.start(B, handler());
    await until('the refusal', () => world.warnings.some(({ message }) => message.includes('403')));
    expect(isOpen(b, A)).toBe(false);
  });

  it("does not delay the closing of the transport while a stranger's handshake is unfinished", async (context) => {
    const tls = mutualTls();
    if (tls === null) return context.skip('no openssl here');
    const world = newWorld({ tls, limits: { handshakeTimeoutMs: 600_000 } });
    const a = await world.start(A, handler());
    const stranger = connect(a.address().port, '127.0.0.1');
    const ended = new Promise((resolve) => stranger.on('close', resolve).on('error', () => undefined));
    await new Promise((resolve) => stranger.on('connect', resolve));
    // Send the first bytes of a TLS handshake, and never finish it.
    stranger.write(Buffer.from([0x16, 0x03, 0x01, 0x02, 0x00]));
    stranger.resume();
    await a.close();
    await ended;
  });
});
