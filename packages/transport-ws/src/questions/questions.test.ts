import { systemRandom, type NodeId, type TransportHandler } from '@seaworthy/core';
import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';

import { checkedFrame } from '../codec/checksum.ts';
import { rawIdentity, sendWithChecksums } from '../testing/raw-peer.test.support.ts';
import { turnClock } from '../turn-clock.test.support.ts';
import { formatAddress } from '../address.ts';
import { buildFrame } from '../codec/frame.ts';
import { buildValueFrame } from '../codec/json.ts';
import { DiallerHandshake } from '../connection/handshake.ts';
import type { TransportError } from '../errors.ts';
import type { PeerHooks } from '../hooks.ts';
import type { WebSocketTransportOptions } from '../options.ts';
import { mutualTls } from '../testing/certificate.test.support.ts';
import { RefusingServer } from '../testing/refusing-server.test.support.ts';
import { SilentProxy } from '../testing/silent-proxy.test.support.ts';
import { A, B, C, SocketWorld } from '../testing/socket-world.test.support.ts';
import type { WebSocketTransport } from '../web-socket-transport.ts';

const DEAF: TransportHandler = {
  onMessage: () => undefined,
  onSnapshotOffer: () => Promise.resolve(0),
  onSnapshot: () => Promise.resolve(),
  onUnreachable: () => undefined,
};

const cleanUps: (() => Promise<void>)[] = [];

afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

function newWorld(defaults: Partial<WebSocketTransportOptions> = {}): SocketWorld {
  const world = new SocketWorld({ clock: turnClock, ...defaults });
  cleanUps.push(() => world.close());
  return world;
}

async function opened<T extends { open(): Promise<void>; close(): Promise<void> }>(server: T): Promise<T> {
  await server.open();
  cleanUps.push(() => server.close());
  return server;
}

interface Node {
  readonly transport: WebSocketTransport;
  readonly address: string;
}

async function open(
  world: SocketWorld,
  id: NodeId,
  options: Partial<WebSocketTransportOptions> = {},
): Promise<Node> {
  const transport = world.create(id, options);
  await transport.open();
  return { transport, address: formatAddress(transport.address()) };
}

const echo: PeerHooks['answer'] = (question, from) => Promise.resolve({ question, from });
const never: PeerHooks['answer'] = () => new Promise(() => undefined);

const tls = mutualTls();

describe.each([
  ['plain', { secret: 'for your ears only' }],
  ['with mutual TLS', tls === null ? null : { tls, secret: 'for your ears only' }],
])('a question, %s,', (_what, defaults) => {
  let world: SocketWorld;
  let a: Node;

  beforeEach(async (context) => {
    if (defaults === null) context.skip('no openssl here');
    world = newWorld({ answer: echo, ...defaults });
    a = await open(world, A);
  });

  it('is answered even before any transport has started', async () => {
    const b = await open(world, B);
    const question = { deep: [1, null, 'ä', { x: true }] };
    expect(await a.transport.ask(b.address, question)).toEqual({ question, from: A });
    expect(await a.transport.ask(a.address, 0)).toEqual({ question: 0, from: A });
    await b.transport.start(DEAF);
    expect(await a.transport.ask(b.address, null)).toEqual({ question: null, from: A });
    expect(await b.transport.ask(a.address, '')).toEqual({ question: '', from: B });
    expect(world.warnings).toEqual([]);
  });

  it('has the same size limit as an answer', async () => {
    const b = await open(world, B, { answer: (question) => Promise.resolve(question) });
    const text = 'x'.repeat(256 * 1024 - 3);
    expect(await a.transport.ask(b.address, text)).toBe(text);
    await expect(a.transport.ask(b.address, `${text}x`)).rejects.toMatchObject({ code: 'too_large' });
  });

  it('fails with the message of the node that refused to answer', async () => {
    const busy = Object.assign(new Error('come back later'), { retryable: true });
    const b = await open(world, B, { answer: () => Promise.reject(busy) });
    await expect(a.transport.ask(b.address, 0)).rejects.toMatchObject({
      code: 'refused',
      message: 'come back later',
      retryable: true,
      peer: B,
    });
    const c = await open(world, C, { answer: () => Promise.resolve('x'.repeat(256 * 1024)) });
    await expect(a.transport.ask(c.address, 0)).rejects.toMatchObject({
      code: 'refused',
      message: 'the answer takes 262147 bytes, but the limit is 262144',
      retryable: false,
    });
  });

  it('is refused if the secret or the cluster id differs', async () => {
    const b = await open(world, B, { secret: 'another' });
    const c = await open(world, C, { clusterId: 'other' });
    for (const [asker, asked, code] of [
      [a, b, 'unauthenticated'],
      [b, a, 'unauthenticated'],
      [a, c, 'wrong_cluster'],
      [c, a, 'wrong_cluster'],
    ] as const) {
      const asking = asker.transport.ask(asked.address, 0);
      await expect(asking).rejects.toMatchObject({ code, retryable: false });
    }
  });

  it('fails as unsupported if the other node answers with HTTP 404', async () => {
    const old = await opened(
      new RefusingServer(404, defaults !== null && 'tls' in defaults ? defaults.tls : undefined),
    );
    await expect(a.transport.ask(old.address, 0)).rejects.toMatchObject({
      code: 'unsupported',
      retryable: false,
    });
    expect(old.requests).toBe(1);
  });
});

describe('asking', () => {
  it('requires an open transport, a valid address, and a question that is a JSON value', async () => {
    const world = newWorld({ answer: echo });
    const a = world.create(A);
    const b = await open(world, B);
    await expect(a.ask(b.address, 0)).rejects.toMatchObject({ code: 'closed' });
    await a.open();
    const circle: unknown[] = [];
    circle.push(circle);
    for (const question of [undefined, () => 0, 1n, circle])
      await expect(a.ask(b.address, question)).rejects.toMatchObject({ code: 'invalid_argument' });
    await expect(a.ask('b', 0)).rejects.toMatchObject({ code: 'invalid_argument' });
    await expect(a.open()).resolves.toBeUndefined();
    await a.close();
    await expect(a.ask(b.address, 0)).rejects.toMatchObject({ code: 'closed' });
    await expect(a.open()).rejects.toMatchObject({ code: 'closed' });
  });

  it('distinguishes an unreachable node from a node that does not support questions', async () => {
    const world = newWorld();
    const a = await open(world, A);
    const silent = await open(world, B);
    await expect(a.transport.ask(silent.address, 0)).rejects.toMatchObject({ code: 'unsupported' });
    await silent.transport.close();
    await expect(a.transport.ask(silent.address, 0)).rejects.toMatchObject({
      code: 'unreachable',
      retryable: true,
    });
    const odd = await opened(new RefusingServer(500));
    await expect(a.transport.ask(odd.address, 0)).rejects.toMatchObject({
      code: 'unreachable',
      message: expect.stringContaining('500') as string,
    });
  });

  it('resolves with null if the answer is undefined', async () => {
    const world = newWorld({ answer: () => Promise.resolve(undefined) });
    const a = await open(world, A);
    expect(await a.transport.ask(a.address, 0)).toBeNull();
    expect(await a.transport.ask(a.address, 0, 2 ** 40), 'in a time that no timer keeps').toBeNull();
  });

  it('waits for its whole timeout, even if that is longer than the handshake timeout', async () => {
    const world = newWorld({ limits: { handshakeTimeoutMs: 200 } });
    const a = await open(world, A);
    let answer: (value: unknown) => void = () => undefined;
    const b = await open(world, B, { answer: () => new Promise((resolve) => (answer = resolve)) });
    await expect(a.transport.ask(b.address, 0)).rejects.toMatchObject({ code: 'timeout', retryable: true });
    const patient = a.transport.ask(b.address, 0, 60_000);
    // The same question with the default timeout fails first.
    await expect(a.transport.ask(b.address, 0)).rejects.toMatchObject({ code: 'timeout' });
    const another = a.transport.ask(b.address, 0, 60_000);
    const last = answer;
    await until('the question', () => answer !== last);
    answer('at last');
    expect(await another).toBe('at last');
    await a.transport.close();
    await expect(patient).rejects.toMatchObject({ code: 'closed' });
  });

  it('fails when the network falls silent, or when the node that was asked closes', async () => {
    const world = newWorld({ limits: { pingIntervalMs: 20 } });
    const a = await open(world, A);
    let asked = 0;
    const b = await open(world, B, { answer: (...question) => (asked++, never(...question)) });
    const proxy = await opened(new SilentProxy(() => b.transport.address().port));
    const lost = a.transport.ask(proxy.address, 0, 60_000);
    lost.catch(() => undefined);
    await until('the question', () => asked === 1);
    proxy.silence();
    await expect(lost).rejects.toMatchObject({ code: 'unreachable', peer: B });
    const broken = a.transport.ask(b.address, 0, 60_000);
    broken.catch(() => undefined);
    await until('the question', () => asked === 2);
    await b.transport.close();
    await expect(broken).rejects.toMatchObject({ code: 'closed', peer: B });
  });
});

describe('a node that receives questions', () => {
  const LIMITS = { handshakeTimeoutMs: 1_000, maxPendingConnections: 3, maxQuestionBytes: 20_000 };
  let world: SocketWorld;
  let b: Node;
  let answer: PeerHooks['answer'];

  beforeEach(async () => {
    world = newWorld({ limits: LIMITS });
    answer = echo;
    b = await open(world, B, { answer: (...question) => answer(...question) });
  });

  /**
   * Opens an authenticated connection. Returns the socket, its eventual close code, and the frames that it receives.
   */
  async function introduced(): Promise<{ socket: WebSocket; closed: Promise<number>; heard: Buffer[] }> {
    const socket = new WebSocket(`ws://${b.address}/raft/v1/question`, { perMessageDeflate: false });
    const closed = new Promise<number>((resolve) => socket.on('close', resolve).on('error', () => undefined));
    cleanUps.push(() => Promise.resolve(socket.terminate()));
    await new Promise((resolve, reject) => socket.on('open', resolve).on('error', reject));
    const me = rawIdentity(A);
    const handshake = new DiallerHandshake(me, null, 'question', systemRandom, 10_000);
    const heard: Buffer[] = [];
    await new Promise<void>((resolve) => {
      let isOver = false;
      socket.on('message', (data: Buffer) => {
        if (isOver) {
          heard.push(Buffer.from(checkedFrame(data)));
          return;
        }
        const { send, done } = handshake.receive(data);
        if (send !== null) socket.send(send);
        isOver = done !== null;
        if (isOver) resolve();
      });
      socket.send(handshake.greeting());
    });
    sendWithChecksums(socket);
    return { socket, closed, heard };
  }

  it.each<[string, string | Uint8Array, number]>([
    ['text', 'hello', 4400],
    ['garbage', new Uint8Array([0xff, 0xfe]), 4400],
    ['an answer', buildValueFrame('answer', 1), 4400],
    ['a question that is no JSON', buildFrame('question', new Uint8Array([0x7b])), 4400],
    ['a question that is too large', buildValueFrame('question', 'x'.repeat(20_100)), 1009],
  ])('closes the connection when it receives %s', async (_what, frame, code) => {
    const { socket, closed } = await introduced();
    socket.send(frame);
    expect(await closed).toBe(code);
    const a = await open(world, A);
    expect(await a.transport.ask(b.address, 1)).toEqual({ question: 1, from: A });
  });

  it('answers one question and closes', async () => {
    const { socket, closed, heard } = await introduced();
    socket.send(buildValueFrame('question', 1));
    expect(await closed).toBe(1001);
    expect(heard).toEqual([Buffer.from(buildValueFrame('answer', { question: 1, from: A }))]);
    const twice = await introduced();
    answer = never;
    twice.socket.send(buildValueFrame('question', 1));
    twice.socket.send(buildValueFrame('question', 2));
    expect(await twice.closed).toBe(4400);
  });

  it('does not wait for ever for the question', async () => {
    const { closed } = await introduced();
    expect(await closed).toBe(4408);
  });

  it('accepts only a limited number of questions at a time', async () => {
    let waiting = 0;
    answer = (...question) => (waiting++, never(...question));
    const a = await open(world, A);
    const asking = [1, 2, 3].map((n) => a.transport.ask(b.address, n, 60_000));
    for (const each of asking) each.catch(() => undefined);
    await until('the places to be taken', () => waiting === 3);
    await expect(a.transport.ask(b.address, 4)).rejects.toMatchObject({ code: 'busy', retryable: true });
    b.transport.setPeers(new Map([[A, null]]));
    await b.transport.start(DEAF);
    a.transport.setPeer(B, b.address);
    await a.transport.start(DEAF);
    await until('the link', () => a.transport.links()[0]?.state === 'open');
    await a.transport.close();
    answer = echo;
    const c = await open(world, C);
    const askUnlessBusy = (): Promise<unknown> =>
      c.transport.ask(b.address, 5).catch((error: TransportError) => {
        if (error.code !== 'busy') throw error;
      });
    expect(await until('an answer other than "busy"', askUnlessBusy)).toEqual({ question: 5, from: C });
  });

  it('does not answer a caller that only pretends to be a node', async () => {
    let asked = false;
    answer = () => Promise.resolve((asked = true));
    const socket = new WebSocket(`ws://${b.address}/raft/v1/question`);
    const closed = new Promise((resolve) => socket.on('close', resolve));
    await new Promise((resolve) => socket.on('open', resolve));
    socket.send(buildValueFrame('question', 1));
    expect(await closed).toBe(4400);
    expect(asked).toBe(false);
  });
});

describe('a notice', () => {
  it('is sent over the open link, which stays open if the notice is refused', async () => {
    const heard: unknown[] = [];
    const world = newWorld({ answer: (...notice) => (heard.push(notice), Promise.reject(new Error('no'))) });
    const b = await world.start(B, DEAF);
    const proxy = await opened(new SilentProxy(() => b.address().port));
    const a = world.create(A, { peers: { [B]: proxy.address } });
    await a.start(DEAF);
    expect(a.notify(B, 0)).toBe(false);
    for (const count of [1, 2]) {
      await until('the link', () => a.notify(B, count));
      await until('the notice', () => heard.length === count);
    }
    expect(heard).toEqual([1, 2].map((count) => [count, A]));
    expect(proxy.accepted).toBe(1);
  });
});

describe('a node that asks', () => {
  it("fails with bad_frame if the answer exceeds the asking node's size limit", async () => {
    const world = newWorld();
    const a = await open(world, A, { limits: { maxQuestionBytes: 100 } });
    // Node B allows larger answers than the asking node does.
    const b = await open(world, B, { answer: () => Promise.resolve('x'.repeat(20_000)) });
    await expect(a.transport.ask(b.address, 0)).rejects.toMatchObject({ code: 'bad_frame', peer: B });
    const c = await open(world, C, { answer: () => Promise.resolve('x'.repeat(100)) });
    await expect(a.transport.ask(c.address, 0)).rejects.toMatchObject({ code: 'bad_frame', peer: C });
  });
});
