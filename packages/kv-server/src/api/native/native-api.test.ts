import { connect, type Socket } from 'node:net';
import { once } from 'node:events';

import { nodeId, systemClock, term } from '@seaworthy/core';
import {
  decodeItems,
  decodeReply,
  decodeWelcome,
  encodeCommand,
  encodeItems,
  FRAME_FORWARD,
  FRAME_REPLIES,
  FRAME_REQUESTS,
  NATIVE_PATH,
  NATIVE_PROTOCOL,
  type Limits,
  type Reply,
  type Request,
} from '@seaworthy/client/wire';
import { until } from '@seaworthy/test-support';
import { afterEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';

import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { KvService } from '../../service/kv-service.ts';
import type { FindUrl } from '../../service/refusals.ts';
import { FakeNode } from '../../testing/fake-node.ts';
import { testClock } from '../../testing/test-clock.ts';
import { listenForClients, type ClientListener } from '../listener/client-listener.ts';
import { createHttpApi } from '../listener/http-api.ts';
import { NativeApi, type ProtocolViolation } from './native-api.ts';

const text = (value: string): Uint8Array => new TextEncoder().encode(value);
const put = (key: string, value: string): Request => ({ op: 'put', key: text(key), value: text(value) });
const get = (key: string): Request => ({ op: 'get', key: text(key), serializable: false });

const LIMITS: Limits = { keyBytes: 64, valueBytes: 4096, frameBytes: 65_536, inFlight: 100 };
const cleanUps: (() => Promise<void> | void)[] = [];

afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

async function serve(limits = LIMITS, findUrl: FindUrl = () => null) {
  const machine = new KvStateMachine();
  const node = new FakeNode(machine, systemClock);
  // Stop the clock. Otherwise, on a busy machine, the service would find its writes too slow and refuse further writes.
  const clock = { ...testClock(), monotonicNow: () => 0 };
  const service = new KvService({
    stateMachine: machine,
    clock,
    limits,
    settings: INITIAL_SETTINGS,
    findUrl,
  });
  service.attach(node);
  const violations: ProtocolViolation[] = [];
  const native = new NativeApi({
    service,
    clock: systemClock,
    welcome: () => ({ node: 'n1', cluster: 'test', leader: service.leader }),
    onViolation: (violation) => violations.push(violation),
  });
  const operations = {
    status: () => null,
    liveness: () => [],
    readiness: () => [],
    metrics: () => Promise.resolve(''),
  };
  const app = createHttpApi({ service, operations, onInternal: () => undefined });
  const listener = await listenForClients({
    host: '127.0.0.1',
    port: 0,
    fetch: (request) => app.fetch(request),
    native,
    maxConnections: 100,
  });
  cleanUps.push(async () => {
    await native.close();
    listener.closeNow();
    await listener.close();
  });
  return { machine, node, service, native, listener, violations };
}

/** A client that collects whole frames. */
class Peer {
  readonly frames: Buffer[] = [];
  readonly replies = new Map<number, Reply>();
  closed: { code: number; reason: string } | null = null;
  readonly socket: WebSocket;

  constructor(listener: ClientListener) {
    this.socket = new WebSocket(`ws://127.0.0.1:${listener.address.port}${NATIVE_PATH}`, NATIVE_PROTOCOL);
    this.socket.on('message', (data: Buffer) => {
      this.frames.push(data);
      if (data[0] === FRAME_REPLIES)
        for (const { id, bytes } of decodeItems(data)) this.replies.set(id, decodeReply(bytes));
    });
    this.socket.on('close', (code, reason) => {
      this.closed = { code, reason: reason.toString() };
    });
    this.socket.on('error', () => undefined);
    cleanUps.push(() => this.socket.terminate());
  }

  async welcomed(): Promise<this> {
    await until('the welcome', () => this.frames.length > 0);
    return this;
  }

  send(...requests: readonly [number, Request][]): void {
    const items = requests.map(([id, request]) => ({ id, bytes: encodeCommand(request) }));
    this.socket.send(encodeItems(FRAME_REQUESTS, items));
  }

  async ended(): Promise<{ code: number; reason: string }> {
    await until('the connection to close', () => this.closed !== null);
    return this.closed as { code: number; reason: string };
  }
}

describe('the native API', () => {
  it('sends a handshake with its identity and limits', async () => {
    const { listener, native } = await serve();
    const peer = await new Peer(listener).welcomed();
    expect(decodeWelcome(peer.frames[0] as Buffer)).toEqual({
      pausesWatches: true,
      node: 'n1',
      cluster: 'test',
      leader: 'n1',
      leaderUrl: null,
      limits: LIMITS,
    });
    expect(peer.socket.protocol).toBe(NATIVE_PROTOCOL);
    expect(native.connections).toBe(1);
  });

  it('advertises a lower in-flight limit than it accepts', async () => {
    const { listener } = await serve({ ...LIMITS, frameBytes: 1_000_000, inFlight: 5_000 });
    const peer = await new Peer(listener).welcomed();
    expect(decodeWelcome(peer.frames[0] as Buffer).limits.inFlight).toBe(1_024);
    peer.send(...Array.from({ length: 5_000 }, (_, id): [number, Request] => [id, put('a', '1')]));
    await until('5,000 replies', () => peer.replies.size === 5_000);
    expect([...peer.replies.values()].every(({ ok }) => ok)).toBe(true);
  });

  it('answers the requests of one frame with a single frame of replies', async () => {
    const { listener } = await serve();
    const peer = await new Peer(listener).welcomed();
    peer.send([7, put('a', '1')], [8, put('b', '2')], [9, get('a')]);
    await until('3 replies', () => peer.replies.size === 3);
    expect(peer.frames).toHaveLength(2);
    expect(peer.replies.get(7)).toMatchObject({ ok: true, answer: { revision: 1 } });
    expect(peer.replies.get(9)).toMatchObject({
      ok: true,
      answer: { current: { value: new TextEncoder().encode('1') } },
    });
  });

  it('keeps reply frames within the advertised limit', async () => {
    const { listener } = await serve();
    const peer = await new Peer(listener).welcomed();
    peer.send([0, put('a', 'v'.repeat(4096))]);
    await until('a reply', () => peer.replies.size === 1);
    peer.send(...Array.from({ length: 40 }, (_, id): [number, Request] => [id + 1, get('a')]));
    await until('41 replies', () => peer.replies.size === 41);
    expect(Math.max(...peer.frames.map((frame) => frame.length))).toBeLessThanOrEqual(LIMITS.frameBytes);
    expect(peer.frames.length).toBeGreaterThan(4);
  });

  it("answers an unreadable request with an error for that request's id, and keeps serving", async () => {
    const { listener } = await serve();
    const peer = await new Peer(listener).welcomed();
    const unknown = encodeCommand(put('a', '1'));
    unknown[0] = 99;
    peer.socket.send(
      encodeItems(FRAME_REQUESTS, [
        { id: 1, bytes: unknown },
        { id: 2, bytes: Uint8Array.of(1, 2, 3) },
        { id: 3, bytes: encodeCommand(put('k'.repeat(65), '1')) },
        { id: 4, bytes: encodeCommand(put('k', 'v'.repeat(4097))) },
        { id: 5, bytes: encodeCommand(put('k', 'v')) },
      ]),
    );
    await until('5 replies', () => peer.replies.size === 5);
    const codes = [1, 2, 3, 4].map((id) => {
      const reply = peer.replies.get(id);
      return reply?.ok === false ? reply.refusal.code : 'ok';
    });
    expect(codes).toEqual(['unknown_operation', 'invalid_request', 'key_too_long', 'value_too_large']);
    expect(peer.replies.get(5)).toMatchObject({ ok: true });
  });

  it('refuses requests beyond the in-flight limit', async () => {
    const { listener, node } = await serve({ ...LIMITS, inFlight: 2 });
    const peer = await new Peer(listener).welcomed();
    node.held = true;
    peer.send([1, put('a', '1')], [2, put('a', '2')], [3, put('a', '3')]);
    await until('a reply', () => peer.replies.size === 1);
    expect(peer.replies.get(3)).toMatchObject({ ok: false, refusal: { code: 'busy' } });
    node.release();
    await until('3 replies', () => peer.replies.size === 3);
    expect(peer.replies.get(2)).toMatchObject({ ok: true });
  });

  it('sends a close frame when it closes', async () => {
    const { listener, native } = await serve();
    const peer = await new Peer(listener).welcomed();
    await native.close();
    expect(await peer.ended()).toEqual({ code: 1001, reason: 'the server is stopping' });
    expect(native.connections).toBe(0);
  });

  it('lets a short reply overtake long replies that are still waiting to be sent', async () => {
    const { listener, machine } = await serve({
      ...LIMITS,
      valueBytes: 1_000_000,
      frameBytes: 4_000_000,
      inFlight: 100,
    });
    const peer = await new Peer(listener).welcomed();
    peer.send([0, { op: 'put', key: text('a'), value: new Uint8Array(1_000_000) }]);
    await until('a reply', () => peer.replies.size === 1);
    peer.socket.pause();
    for (let id = 1; id <= 40; id++) peer.send([id, get('a')]);
    peer.send([41, put('b', 'x')]);
    await until('the put', () => machine.keys === 2);
    peer.socket.resume();
    await until('all replies', () => peer.replies.size === 42);
    expect([...peer.replies.values()].filter(({ ok }) => !ok)).toEqual([]);
    // Some long replies still come first, because the kernel's socket buffers hold a few megabytes.
    expect([...peer.replies.keys()].indexOf(41)).toBeLessThan(20);
  });

  it('stops reading from a client until that client reads its replies', async () => {
    const { listener, machine } = await serve({ ...LIMITS, valueBytes: 1_000_000, frameBytes: 4_000_000 });
    const peer = await new Peer(listener).welcomed();
    peer.send([0, { op: 'put', key: text('a'), value: new Uint8Array(1_000_000) }]);
    await until('a reply', () => peer.replies.size === 1);
    peer.socket.pause();
    // Use a failing compare-and-set, which returns the value at once. A read would wait until the connection has
    // capacity.
    for (let id = 1; id <= 60; id++)
      peer.send([id, { op: 'cas', key: text('a'), expected: null, value: text('x') }]);
    // Round trips of another client prove that the server has had time to read everything that it is willing to read.
    const other = await new Peer(listener).welcomed();
    let rounds = 0;
    const letServerRead = async (): Promise<void> => {
      for (const end = rounds + 20; rounds < end; rounds++) {
        other.send([rounds, put('c', 'x')]);
        await until(`the reply to request ${rounds}`, () => other.replies.has(rounds));
      }
    };
    await letServerRead();
    peer.send([61, put('b', 'x')]);
    await letServerRead();
    expect(machine.keys).toBe(2);
    peer.socket.resume();
    await until('62 replies', () => peer.replies.size === 62);
    expect(peer.replies.get(61)).toMatchObject({ ok: true });
    expect(machine.keys).toBe(3);
  });
});

describe('the native API of a follower', () => {
  const advertised: FindUrl = (id) => `http://${id}.invalid:7400`;
  const following = async (findUrl: FindUrl, leader = 'n2') => {
    const server = await serve(LIMITS, findUrl);
    const follow = (id: string): void =>
      server.node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId(id) });
    server.node.raiseLevel();
    follow(leader);
    return { ...server, follow };
  };
  const write = async (peer: Peer, id: number): Promise<Reply | undefined> => {
    peer.send([id, put('a', '1')]);
    await until(`the reply to request ${id}`, () => peer.replies.has(id));
    return peer.replies.get(id);
  };
  const SENT_AWAY = { ok: false, refusal: { code: 'not_leader', leader: 'n2' } };

  it("forwards writes at the client's request until the leader changes", async () => {
    const { listener, follow } = await following(advertised);
    const peer = await new Peer(listener).welcomed();
    expect(decodeWelcome(peer.frames[0] as Buffer)).toMatchObject({
      leader: 'n2',
      leaderUrl: 'http://n2.invalid:7400',
    });
    expect(await write(peer, 1)).toMatchObject(SENT_AWAY);
    peer.socket.send(Uint8Array.of(FRAME_FORWARD));
    expect(await write(peer, 2)).toMatchObject({ ok: true });
    follow('n3');
    expect(await write(peer, 3)).toMatchObject({ refusal: { leader: 'n3' } });
    peer.socket.send(Uint8Array.of(FRAME_FORWARD));
    expect(await write(peer, 4)).toMatchObject({ ok: true });
  });

  it('forwards writes for a client that reconnects after a redirect', async () => {
    const { listener } = await following(advertised);
    expect(await write(await new Peer(listener).welcomed(), 1)).toMatchObject(SENT_AWAY);
    expect(await write(await new Peer(listener).welcomed(), 1)).toMatchObject({ ok: true });
  });

  it('always redirects a client that connects through the advertised address', async () => {
    let url = '';
    const { listener } = await following(() => url);
    url = `http://localhost:${listener.address.port}`;
    for (let visit = 0; visit < 3; visit++)
      expect(await write(await new Peer(listener).welcomed(), 1)).toMatchObject(SENT_AWAY);
  });
});

describe('hostile input', () => {
  it.each<[string, string | Uint8Array, number, RegExp]>([
    ['text', 'hello', 1003, /binary/],
    ['nothing', new Uint8Array(0), 1002, /nothing/],
    ['another kind of frame', Uint8Array.of(0x55, 1, 2), 1002, /0x55/],
    ['a frame of the server', Uint8Array.of(FRAME_REPLIES), 1002, /0x82/],
    ['a wish with something behind it', Uint8Array.of(FRAME_FORWARD, 1), 1002, /0x2/],
    ['half an item header', Uint8Array.of(FRAME_REQUESTS, 1, 2, 3), 1002, /item header/],
    [
      'an item beyond its frame',
      Uint8Array.of(FRAME_REQUESTS, 1, 0, 0, 0, 255, 255, 255, 255),
      1002,
      /beyond/,
    ],
  ])('a malformed frame ends the connection with a reason: %s', async (_name, frame, code, reason) => {
    const { listener, violations } = await serve();
    const peer = await new Peer(listener).welcomed();
    peer.socket.send(frame);
    const closed = await peer.ended();
    expect(closed.code).toBe(code);
    expect(closed.reason).toMatch(reason);
    expect(violations).toMatchObject([{ code }]);
    const next = await new Peer(listener).welcomed();
    next.send([1, put('a', '1')]);
    await until('a reply', () => next.replies.size === 1);
  });

  it('a frame that is too large ends the connection with 1009', async () => {
    const { listener } = await serve();
    const peer = await new Peer(listener).welcomed();
    peer.socket.send(new Uint8Array(LIMITS.frameBytes + 1));
    expect((await peer.ended()).code).toBe(1009);
  });

  it('a wrong path, sub-protocol or origin is refused with an HTTP error', async () => {
    const { listener } = await serve();
    const { port } = listener.address;
    const refused = async (
      path: string,
      protocol: string[],
      origin?: string,
    ): Promise<number | undefined> => {
      const socket = new WebSocket(
        `ws://127.0.0.1:${port}${path}`,
        protocol,
        origin === undefined ? {} : { origin },
      );
      socket.on('error', () => undefined);
      const [, response] = (await once(socket, 'unexpected-response')) as [
        unknown,
        { statusCode?: number; resume(): void },
      ];
      response.resume();
      return response.statusCode;
    };
    expect(await refused('/v1/other', [NATIVE_PROTOCOL])).toBe(404);
    expect(await refused(NATIVE_PATH, [])).toBe(400);
    expect(await refused(NATIVE_PATH, ['other.v1'])).toBe(400);
    expect(await refused(NATIVE_PATH, [NATIVE_PROTOCOL], 'http://evil.example')).toBe(403);
  });

  it('garbage instead of HTTP is answered with 400 in JSON', async () => {
    const { listener } = await serve();
    const socket: Socket = connect(listener.address.port, '127.0.0.1');
    socket.write('\x16\x03\x01garbage garbage\r\n\r\n');
    const chunks: Buffer[] = [];
    socket.on('data', (chunk: Buffer) => chunks.push(chunk));
    await once(socket, 'close');
    const answer = Buffer.concat(chunks).toString();
    expect(answer).toMatch(/^HTTP\/1\.1 400/);
    expect(answer).toMatch(/"code":"invalid_request"/);
  });
});
