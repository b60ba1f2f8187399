import { once } from 'node:events';

import {
  decodeItems,
  decodeReply,
  encodeCommand,
  encodeItems,
  FRAME_REQUESTS,
  NATIVE_PATH,
  NATIVE_PROTOCOL,
} from '@seaworthy/client/wire';
import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { until } from '@seaworthy/test-support';
import { afterEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';

import { closeApis, openApis, Peer, type OpenApis } from '../../testing/apis.ts';

afterEach(closeApis);

const MIB = 1_048_576;
const RAW = { 'content-type': 'application/octet-stream' };

const asks = async (peer: Peer): Promise<string> => await peer.begin('GET', '/livez').answer();

it.each(['a/%2E%2E/b', 'a\\b'])('explains why it refuses the key %s in a path', async (key) => {
  const peer = new Peer(await openApis()).begin('DELETE', `/v1/kv/${key}`, { connection: 'close' });
  expect((await peer.ended()).text).toMatch(/^HTTP\/1\.1 400 .*%2F.*"code":"invalid_request"/s);
});

describe('when all connections are in use', () => {
  it('a new connection is refused at once, before it sends a request', async () => {
    const apis = await openApis({ maxConnections: 1 });
    await asks(new Peer(apis));
    const late = await new Peer(apis).ended();
    expect(late.text).toMatch(/^HTTP\/1\.1 503 Service Unavailable\r\n/);
    expect(late.text).toMatch(/retry-after: 1\r\n/);
    expect(late.text).toMatch(/"code":"busy","retryable":true/);
    expect(apis.listener).toMatchObject({ connections: 1, turnedAway: 1 });
  });

  it('a new connection evicts a connection that never sent a request', async () => {
    const apis = await openApis({ maxConnections: 2 });
    const polite = new Peer(apis);
    await asks(polite);
    const silent = new Peer(apis);
    await until('2 open connections', () => apis.listener.connections === 2);
    apis.idle(1_000);
    await asks(new Peer(apis));
    await silent.ended();
    await asks(polite);
    expect(apis.listener.turnedAway).toBe(0);
  });

  it('a new connection evicts an idle WebSocket, which gets a close reason', async () => {
    const apis = await openApis({ maxConnections: 1 });
    const idle = new WebSocket(`ws://127.0.0.1:${apis.listener.address.port}${NATIVE_PATH}`, NATIVE_PROTOCOL);
    const closed = once(idle, 'close');
    await once(idle, 'message');
    apis.idle(1_000);
    await asks(new Peer(apis));
    const [code, reason] = (await closed) as [number, Buffer];
    expect([code, reason.toString()]).toEqual([1013, expect.stringMatching(/^busy: /)]);
  });

  it('a connection that waits for a response is never evicted', async () => {
    const apis = await openApis({ maxConnections: 1 });
    apis.node.held = true;
    const waiting = new Peer(apis).begin('PUT', '/v1/kv/a', { ...RAW, 'content-length': 1 }, 'x');
    await until('1 request in flight', () => apis.service.inFlight === 1);
    apis.idle(60_000);
    await new Peer(apis).ended();
    apis.node.release();
    expect(await waiting.answer()).toMatch(/"revision":1/);
  });
});

it('the server reads every header, however many there are', async () => {
  const apis = await openApis();
  const many = Object.fromEntries(Array.from({ length: 1_500 }, (_, n) => [`x-${n}`, 'x']));
  const peer = new Peer(apis).begin('PUT', '/v1/kv/a', { ...many, ...RAW, 'content-length': 1 }, 'x');
  expect(await peer.answer()).toMatch(/"revision":1/);
});

it('the pipelined requests of one connection do not delay other clients', async () => {
  const apis = await openApis();
  const greedy = new Peer(apis);
  const answers = (): number => greedy.text.split('HTTP/1.1 404').length - 1;
  const get = 'GET /v1/kv/a HTTP/1.1\r\nhost: n1:7400\r\n';
  greedy.socket.write(`${`${get}\r\n`.repeat(1_999)}${get}connection: close\r\n\r\n`);
  await greedy.until('an answer', ({ text }) => text !== '');
  expect(await asks(new Peer(apis))).toMatch(/^HTTP\/1\.1 200 /);
  expect(answers()).toBeLessThan(1_000);
  await greedy.ended();
  expect(answers()).toBe(2_000);
});

describe('a request whose body is not worth reading', () => {
  const REDIRECT = { 'seaworthy-pass-on': 'false' };
  const put = (apis: OpenApis, path = '/v1/kv/a', headers = {}): Peer =>
    new Peer(apis).begin('PUT', path, { ...RAW, 'content-length': MIB, ...headers });

  it.each<[string, RegExp, (apis: OpenApis) => Peer]>([
    [
      'at a follower that is asked to redirect',
      /^HTTP\/1\.1 307 .*location: http:\/\/n2:7400\/v1\/kv\/a\r\n/is,
      (apis) => (apis.follow('n2'), put(apis, '/v1/kv/a', REDIRECT)),
    ],
    [
      'of a key that is too long',
      /^HTTP\/1\.1 414 .*key_too_long/s,
      (apis) => put(apis, `/v1/kv/${'k'.repeat(5000)}`),
    ],
    [
      'of another type',
      /^HTTP\/1\.1 415 /,
      (apis) => put(apis, '/v1/kv/a', { 'content-type': 'text/plain' }),
    ],
    [
      'that is too long',
      /^HTTP\/1\.1 413 .*frame_too_large/s,
      (apis) => put(apis, '/v1/kv/a', { 'content-length': 5 * MIB }),
    ],
    [
      'of a value that is too long',
      /^HTTP\/1\.1 413 .*value_too_large/s,
      (apis) => put(apis, '/v1/kv/a', { 'content-length': 2 * MIB }),
    ],
    ['for an unknown path', /^HTTP\/1\.1 404 /, (apis) => put(apis, '/v2/kv/a')],
    [
      'without memory for it',
      /^HTTP\/1\.1 503 .*retry-after: 1\r\n.*"code":"busy"/is,
      (apis) => (apis.service.memory.take(60 * MIB), put(apis)),
    ],
  ])('is answered before the body arrives: a request %s', async (_, expected, send) => {
    const apis = await openApis({ limits: { ...DEFAULT_LIMITS, keyBytes: 4096 } });
    const peer = send(apis);
    expect(await peer.answer()).toMatch(expected);
    expect(peer.text).toMatch(/connection: close\r\n/i);
    for (let sent = 0; sent < MIB; sent += 65_536) peer.socket.write(Buffer.alloc(65_536));
    await peer.ended();
    expect(peer.text).toMatch(expected);
    expect(apis.internal).toEqual([]);
  });

  it('gets no 100 Continue', async () => {
    const apis = await openApis();
    const expecting = { ...RAW, expect: '100-continue', 'content-length': 1 };
    const peer = new Peer(apis).begin('PUT', '/v1/kv/a', expecting);
    await peer.until('100 Continue', ({ text }) => text === 'HTTP/1.1 100 Continue\r\n\r\n');
    peer.socket.write('x');
    expect(await peer.answer()).toMatch(/"revision":1/);
    apis.follow('n2');
    expect(await new Peer(apis).begin('PUT', '/v1/kv/a', { ...expecting, ...REDIRECT }).answer()).toMatch(
      /^HTTP\/1\.1 307 /,
    );
  });

  it('leaves the connection open if the body is short', async () => {
    const apis = await openApis();
    const peer = new Peer(apis).begin('PUT', '/v2/kv/a', { ...RAW, 'content-length': 5 }, 'hello');
    expect(await peer.answer()).toMatch(/^HTTP\/1\.1 404 /);
    expect(await asks(peer)).toMatch(/^HTTP\/1\.1 200 /);
  });
});

describe('a request body', () => {
  it('holds memory until its request is answered', async () => {
    const apis = await openApis();
    apis.node.held = true;
    const headers = { ...RAW, 'content-length': MIB };
    const peer = new Peer(apis).begin('PUT', '/v1/kv/a', headers, 'x'.repeat(MIB));
    await until('1 request in flight', () => apis.service.inFlight === 1);
    expect(apis.service.memory.taken).toBe(MIB);
    apis.node.release();
    expect(await peer.answer()).toMatch(/"revision":1/);
    expect(apis.service.memory.taken).toBe(0);
    expect(apis.machine.get(Buffer.from('a')).current?.value).toHaveLength(MIB);
  });

  it('that ends early releases its memory, and is not reported as a server error', async () => {
    const apis = await openApis();
    const peer = new Peer(apis).begin('PUT', '/v1/kv/a', { ...RAW, 'content-length': MIB }, 'x');
    await until('the memory to be reserved', () => apis.service.memory.taken === MIB);
    peer.socket.destroy();
    await until('the memory to be released', () => apis.service.memory.taken === 0);
    expect(apis.internal).toEqual([]);
    expect(apis.machine.keys).toBe(0);
  });

  it('may be chunked, without a length', async () => {
    const apis = await openApis();
    const peer = new Peer(apis).begin('PUT', '/v1/kv/a', { ...RAW, 'transfer-encoding': 'chunked' });
    for (let piece = 0; piece < 3; piece++) peer.socket.write(`10000\r\n${'x'.repeat(65_536)}\r\n`);
    await until('the memory to be reserved', () => apis.service.memory.taken > 65_536);
    peer.socket.write('0\r\n\r\n');
    expect(await peer.answer()).toMatch(/"revision":1/);
    expect(apis.machine.get(Buffer.from('a')).current?.value).toHaveLength(3 * 65_536);
  });
});

describe('a client over its rate limit', () => {
  // At this rate, two requests would have to be hours apart to be admitted.
  const rates = { requestsEach: 0.0001, burstMs: 1 };

  it('gets Retry-After over HTTP, and can still reach the health routes', async () => {
    const apis = await openApis({ rates });
    const peer = new Peer(apis);
    expect(await peer.begin('GET', '/v1/kv/a').answer()).toMatch(/^HTTP\/1\.1 404 /);
    const refused = await peer.begin('GET', '/v1/kv/a').answer();
    expect(refused).toMatch(
      /^HTTP\/1\.1 503 .*retry-after: \d{4,5}\r\n.*"code":"busy".*"retryAfterMs":\d{7,8}\b/is,
    );
    expect(await asks(peer)).toMatch(/^HTTP\/1\.1 200 /);
    expect(apis.service.refusals.get('busy')).toBe(1);
  });

  it('is refused over WebSocket, too', async () => {
    const apis = await openApis({ rates });
    const socket = new WebSocket(
      `ws://127.0.0.1:${apis.listener.address.port}${NATIVE_PATH}`,
      NATIVE_PROTOCOL,
    );
    await once(socket, 'message');
    const bytes = encodeCommand({ op: 'get', key: Buffer.from('a'), serializable: false });
    socket.send(
      encodeItems(
        FRAME_REQUESTS,
        [1, 2].map((id) => ({ id, bytes })),
      ),
    );
    const [frame] = (await once(socket, 'message')) as [Buffer];
    expect(frame.toString('latin1')).toMatch(/"code":"busy".*"retryAfterMs":\d{7,8}\b/);
    const [item] = decodeItems(frame);
    expect(decodeReply(item?.bytes ?? new Uint8Array(0))).toMatchObject({ refusal: { code: 'busy' } });
  });
});

it('a closed listener still knows its address', async () => {
  const { listener } = await openApis();
  const { address } = listener;
  await listener.close();
  expect(listener.address).toEqual(address);
});
