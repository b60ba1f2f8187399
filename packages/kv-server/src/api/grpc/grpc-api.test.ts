import { once } from 'node:events';
import { connect as connectHttp2, constants, type ClientHttp2Session } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { gzipSync } from 'node:zlib';

import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { GrpcMeter } from '../../health/grpc-meter.ts';
import { RateLimiter } from '../../admission/rate-limiter.ts';
import { closeApis, openApis, type OpenApis } from '../../testing/apis.ts';
import { testClock } from '../../testing/test-clock.ts';
import { GrpcApi } from './grpc-api.ts';
import { HTTP2_CODES, type Http2Code } from './http2/errors.ts';
import {
  encodeFrame,
  encodeSettings,
  FLAG,
  FRAME,
  FrameReader,
  numbers,
  PREFACE,
  type Frame,
} from './http2/frames.ts';
import { encodeHeaders } from './http2/hpack.ts';
import { MAX_MESSAGE_BYTES } from './message-reader.ts';
import { bytes, MessageType } from './message-type.ts';
import { stream, unary, type CallContext, type Method } from './method.ts';
import { GrpcError } from './status.ts';
import { systemClock, type Clock } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';

const text = new MessageType({ text: bytes(1) });
/** A copy of the clock, so that a test can stop time for the API only. */
let clock: Clock;
const violations: Http2Code[] = [];
const internal: unknown[] = [];
const UNWRITABLE = { text: null as unknown as Uint8Array };
let apis: OpenApis;
let port: number;
let pages = 0;
let longAnswers = 0;
const LARGE = 9_000_000;
const turnOf = ({ whenWritable }: CallContext): Promise<boolean> =>
  new Promise((resolve) => whenWritable(resolve));

/** Test methods: an echo, one that never responds, and one that sends more than the client reads. */
const methods = new Map<string, Method>([
  ['/test/Echo', unary(text, text, (asked) => Promise.resolve(asked))],
  ['/test/Refuse', unary(text, text, () => Promise.reject(new GrpcError('notFound', 'nö, 100 %')))],
  ['/test/Unwritable', unary(text, text, () => Promise.resolve(UNWRITABLE))],
  [
    '/test/Unwritables',
    stream(text, text, (outgoing) => ({
      // As with the changes of a watch, the response is sent after the handler of the request has returned.
      onMessage: () => void setImmediate(() => outgoing.send(UNWRITABLE)),
      onEnd: () => undefined,
      onGone: () => undefined,
    })),
  ],
  ['/test/Wait', unary(text, text, () => new Promise(() => undefined))],
  [
    '/test/Echoes',
    stream(text, text, (outgoing) => ({
      onMessage: (asked) => outgoing.send(asked),
      onEnd: () => outgoing.end(),
      onGone: () => undefined,
    })),
  ],
  [
    '/test/Large',
    unary(text, text, async (_, context) => {
      await turnOf(context);
      return { text: Buffer.alloc(LARGE) };
    }),
  ],
  [
    '/test/Long',
    unary(text, text, async (_, { gate }) => {
      await gate?.beginList();
      return { text: Buffer.alloc(1_200_000, ++longAnswers) };
    }),
  ],
  [
    '/test/Closed',
    stream(text, text, () => {
      throw new GrpcError('unavailable', 'no leader');
    }),
  ],
  [
    '/test/Pages',
    stream(text, text, (outgoing, context) => {
      const send = async (): Promise<void> => {
        for (pages = 0; pages < 10 && (await turnOf(context)); pages++)
          outgoing.send({ text: Buffer.alloc(1_048_576) });
        outgoing.end();
      };
      return { onMessage: () => void send(), onEnd: () => undefined, onGone: () => undefined };
    }),
  ],
  [
    '/test/Flood',
    stream(text, text, (outgoing) => {
      let isOver = false;
      const send = (): void => {
        if (isOver) return;
        outgoing.send({ text: Buffer.alloc(1_048_576) });
        setImmediate(send);
      };
      return { onMessage: send, onEnd: () => undefined, onGone: () => (isOver = true) };
    }),
  ],
]);

beforeEach(async () => {
  violations.length = 0;
  clock = testClock();
  // The API needs the service, and the listener needs the API.
  const later: { api?: GrpcApi } = {};
  const grpc = {
    take: (socket: Socket) => later.api?.take(socket),
    close: () => later.api?.close(),
    closeNow: () => later.api?.closeNow(),
  } as unknown as GrpcApi;
  apis = await openApis({ grpc });
  later.api = new GrpcApi({
    meter: new GrpcMeter(),
    service: apis.service,
    clock,
    methods,
    onViolation: (_, { code }) => violations.push(code),
    onInternal: (error) => internal.push(error),
  });
  ({ port } = apis.listener.address);
});

afterEach(async () => {
  await closeApis();
  expect(internal.splice(0)).toEqual([]);
});

it('the server closes connections at once until it has recovered its data, so that clients use another server', async () => {
  vi.spyOn(apis.service, 'hasRecovered', 'get').mockReturnValue(false);
  const socket = connect(port, '127.0.0.1').resume();
  socket.write(PREFACE);
  await once(socket, 'close');
  expect(socket.bytesRead).toBe(0);
});

const framed = (message: Uint8Array, flag = 0): Buffer => {
  const prefix = Buffer.alloc(5);
  prefix[0] = flag;
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
};

/** Makes a call with the HTTP/2 client of Node.js, and returns the concatenated messages and the status. */
async function call(
  client: ClientHttp2Session,
  path: string,
  body: Buffer,
  headers: Record<string, string> = {},
): Promise<{ data: Buffer; status: string; message: string }> {
  const request = client.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
    ...headers,
  });
  const found: Record<string, string> = {};
  request
    .on('response', (all) => void Object.assign(found, all))
    .on('trailers', (all) => void Object.assign(found, all));
  const pieces: Buffer[] = [];
  request.on('data', (piece: Buffer) => pieces.push(piece));
  request.on('error', () => undefined);
  request.end(body);
  await once(request, 'close');
  return {
    data: Buffer.concat(pieces),
    status: String(found['grpc-status']),
    message: decodeURIComponent(found['grpc-message'] ?? ''),
  };
}

describe('gRPC calls', () => {
  let client: ClientHttp2Session;

  beforeEach(() => {
    client = connectHttp2(`http://127.0.0.1:${port}`);
  });

  afterEach(() => client.destroy());

  it('are answered, however large they are', async () => {
    for (const length of [0, 10, 70_000, 1_500_000]) {
      const body = framed(text.encode({ text: Buffer.alloc(length, 'x') }));
      const { data, status } = await call(client, '/test/Echo', body);
      expect(status).toBe('0');
      expect(data.equals(body)).toBe(true);
    }
  });

  it('are answered even if the client does not read a long answer on the same connection', async () => {
    const headers = { ':method': 'POST', ':path': '/test/Large', 'content-type': 'application/grpc' };
    const body = framed(text.encode({}));
    await once(
      client
        .request(headers)
        .on('error', () => undefined)
        .end(body),
      'response',
    );
    const { data, status } = await call(client, '/test/Large', body);
    expect([status, data.length > LARGE]).toEqual(['0', true]);
  });

  it('are started a few at a time if their answers are long', async () => {
    const first = call(client, '/test/Long', framed(text.encode({})));
    for (let count = 0; count < 60; count++)
      void call(client, '/test/Long', framed(text.encode({}))).catch(() => undefined);
    expect((await first).status).toBe('0');
    expect(longAnswers).toBeLessThan(30);
  });

  it('stream concurrently in both directions', async () => {
    const body = Buffer.concat(
      Array.from({ length: 300 }, (_, number) => framed(text.encode({ text: Buffer.from(`${number}`) }))),
    );
    const all = await Promise.all(Array.from({ length: 50 }, () => call(client, '/test/Echoes', body)));
    expect(all.every(({ data, status }) => status === '0' && data.equals(body))).toBe(true);
  });

  it('receive answers that are many times larger than the flow control window', async () => {
    const { data } = await call(client, '/test/Large', framed(Buffer.alloc(0)));
    expect(text.decode(data.subarray(5)).text.length).toBe(LARGE);
  });

  it('are not blocked by an unread stream on the same connection', async () => {
    const unread = client.request({
      ':method': 'POST',
      ':path': '/test/Pages',
      'content-type': 'application/grpc',
    });
    unread.end(framed(Buffer.alloc(0)));
    await until('two pages', () => pages === 2);
    expect((await call(client, '/test/Large', framed(Buffer.alloc(0)))).status).toBe('0');
    expect(pages).toBe(2);
    await once(unread.resume(), 'end');
    expect(pages).toBe(10);
  });

  it('may be compressed', async () => {
    const message = text.encode({ text: Buffer.alloc(100_000, 'x') });
    const headers = { 'grpc-encoding': 'gzip' };
    expect(
      (await call(client, '/test/Echo', framed(gzipSync(message), 1), headers)).data.equals(framed(message)),
    ).toBe(true);
    const bomb = gzipSync(Buffer.alloc(MAX_MESSAGE_BYTES + 1));
    expect((await call(client, '/test/Echo', framed(bomb, 1), headers)).status).toBe('8');
    expect((await call(client, '/test/Echo', framed(Buffer.from('no gzip'), 1), headers)).status).toBe('13');
  });

  it.each([
    ['of an unknown method', '/test/Nothing', framed(Buffer.alloc(0)), '12'],
    ['that is refused', '/test/Refuse', framed(Buffer.alloc(0)), '5'],
    ['of a stream that does not open', '/test/Closed', framed(Buffer.alloc(0)), '14'],
    ['without a message', '/test/Echo', Buffer.alloc(0), '13'],
    ['with half a message', '/test/Echo', framed(Buffer.alloc(9)).subarray(0, 8), '13'],
    ['with a malformed message', '/test/Echo', framed(Buffer.from([255])), '13'],
    ['with a message that is too long', '/test/Echo', Buffer.from([0, 0, 33, 0, 0, 1]), '8'],
  ])('end with the expected status (case: a call %s)', async (_, path, body, expected) => {
    expect((await call(client, path, body)).status).toBe(expected);
  });

  it.each([
    ['a compressed message without an encoding', {}, 1, '13'],
    ['a flag that is neither 0 nor 1', { 'grpc-encoding': 'gzip' }, 2, '13'],
    ['an unknown encoding', { 'grpc-encoding': 'snappy' }, 1, '12'],
    ['an unknown encoding that no message uses', { 'grpc-encoding': 'snappy' }, 0, '0'],
    ['a timeout without a unit', { 'grpc-timeout': '5' }, 0, '13'],
    ['a timeout of nine digits', { 'grpc-timeout': '100000000S' }, 0, '13'],
    ['the longest timeout', { 'grpc-timeout': '99999999H' }, 0, '0'],
    ['a timeout that has passed', { 'grpc-timeout': '1n' }, 0, '4'],
    ['a subtype', { 'content-type': 'application/grpc+proto' }, 0, '0'],
    ['binary metadata', { 'x-bin': 'AAE,AAE=' }, 0, '0'],
  ])('with %s have the status that gRPC prescribes', async (_, headers, flag, expected) => {
    expect((await call(client, '/test/Echo', framed(Buffer.alloc(0), flag), headers)).status).toBe(expected);
  });

  it.each([
    [{ 'content-type': 'application/grpc-web' }, { ':status': 415 }],
    [{ ':method': 'PUT' }, { ':status': 405, allow: 'POST' }],
    [{ 'grpc-encoding': 'snappy' }, { ':status': 200, 'grpc-accept-encoding': 'identity,gzip' }],
    [
      { ':path': '/' },
      { 'content-type': 'application/grpc', 'grpc-message': 'unknown method  for service%20' },
    ],
  ])('with the headers %j are answered with %j', async (sent, expected) => {
    const usual = { ':method': 'POST', ':path': '/test/Echo', 'content-type': 'application/grpc' };
    const asked = client.request({ ...usual, ...sent }).end(framed(Buffer.alloc(0), 1));
    expect(await once(asked.resume(), 'response')).toMatchObject({ 0: expected });
  });

  it('get trailers that are short enough for every client, even if the error quotes a very long path', async () => {
    const { status, message } = await call(client, `/test/${'%'.repeat(20_000)}`, framed(Buffer.alloc(0)));
    expect([status, message.length]).toEqual(['12', 515]);
  });

  it.each([0, 1_024, 65_536])(
    'are answered if the client has a header table of %i bytes',
    async (headerTableSize) => {
      const other = connectHttp2(`http://127.0.0.1:${port}`, { settings: { headerTableSize } });
      for (const size of [4_096, 100, 0]) {
        expect((await call(other, '/test/Echo', framed(Buffer.alloc(0)))).status).toBe('0');
        other.settings({ headerTableSize: size });
      }
      other.destroy();
    },
  );

  it('count towards the limit on bytes per second', async () => {
    Object.assign(apis.service, { rates: RateLimiter.of(new VirtualClock(), { bytesEach: 1_000 }) });
    const body = framed(text.encode({ text: Buffer.alloc(5_000) }));
    expect((await call(client, '/test/Echo', body)).status).toBe('0');
    expect((await call(client, '/test/Echo', body)).status).toBe('8');
  });

  it('fail without affecting other calls if their answer cannot be encoded', async () => {
    for (const path of ['/test/Unwritable', '/test/Unwritables'])
      expect((await call(client, path, framed(Buffer.alloc(0)))).status).toBe('13');
    expect(internal.splice(0)).toHaveLength(2);
    expect((await call(client, '/test/Echo', framed(Buffer.alloc(0)))).status).toBe('0');
  });

  it('carry error messages with any characters', async () => {
    expect((await call(client, '/test/Refuse', framed(Buffer.alloc(0)))).message).toBe('nö, 100 %');
  });

  it('fail when their deadline passes', async () => {
    const { status } = await call(client, '/test/Wait', framed(Buffer.alloc(0)), { 'grpc-timeout': '20m' });
    expect(status).toBe('4');
  });

  it('are reset if too many of their messages stay unread, without disturbing other calls', async () => {
    const request = client.request({
      ':method': 'POST',
      ':path': '/test/Flood',
      'content-type': 'application/grpc',
    });
    request.on('error', () => undefined).write(framed(Buffer.alloc(0)));
    const other = connectHttp2(`http://127.0.0.1:${port}`);
    const { status } = await call(other, '/test/Echo', framed(Buffer.alloc(0)));
    expect(status).toBe('0');
    // The client reads nothing, so the server resets the stream when too much is waiting.
    await once(request, 'close').catch(() => undefined);
    expect(request.rstCode).toBe(constants.NGHTTP2_INTERNAL_ERROR);
    other.destroy();
  });

  it('end when the server stops', async () => {
    const open = call(client, '/test/Echoes', Buffer.alloc(0));
    const waiting = client.request({
      ':method': 'POST',
      ':path': '/test/Echoes',
      'content-type': 'application/grpc',
    });
    waiting.write(framed(Buffer.alloc(0)));
    await once(waiting, 'data');
    const ended = once(waiting, 'trailers');
    const closed = apis.listener.close();
    const [trailers] = (await ended) as [Record<string, string>];
    expect(trailers['grpc-status']).toBe('14');
    expect((await open).status).toBe('0');
    await closed;
  });
});

/** A raw client that can send arbitrary bytes. */
class Rude {
  readonly socket = connect(port, '127.0.0.1');
  readonly frames: Frame[] = [];
  isOver = false;

  constructor() {
    const reader = new FrameReader();
    this.socket.on('error', () => undefined).on('close', () => (this.isOver = true));
    this.socket.on('data', (piece: Buffer) => this.frames.push(...reader.read(piece)));
    this.socket.write(Buffer.concat([PREFACE, encodeSettings([])]));
  }

  get goodbye(): number | undefined {
    return this.frames.find(({ type }) => type === FRAME.goAway)?.payload.readUInt32BE(4);
  }
}

const request = encodeHeaders([
  { name: ':method', value: 'POST' },
  { name: ':scheme', value: 'http' },
  { name: ':path', value: '/test/Wait' },
  { name: 'content-type', value: 'application/grpc' },
]);
const open = (id: number): Buffer => encodeFrame(FRAME.headers, FLAG.endHeaders, id, request);

describe('a client that violates the protocol', () => {
  it.each<[string, Http2Code, Buffer]>([
    ['data of no stream', 'protocol', encodeFrame(FRAME.data, 0, 1, Buffer.alloc(1))],
    ['a stream of the wrong side', 'protocol', open(2)],
    [
      'headers that are no code',
      'compression',
      encodeFrame(FRAME.headers, FLAG.endHeaders, 1, Buffer.from([0xff, 0xff, 0xff, 0xff, 0xff, 0x7f])),
    ],
    [
      'headers that never end',
      'calm',
      Buffer.concat([
        encodeFrame(FRAME.headers, 0, 1, Buffer.alloc(1)),
        ...Array.from({ length: 9 }, () => encodeFrame(FRAME.continuation, 0, 1, Buffer.alloc(0))),
      ]),
    ],
    [
      'another frame within headers',
      'protocol',
      Buffer.concat([
        encodeFrame(FRAME.headers, 0, 1, request),
        encodeFrame(FRAME.ping, 0, 0, Buffer.alloc(8)),
      ]),
    ],
    ['a frame that is too long', 'frameSize', encodeFrame(FRAME.data, 0, 1, Buffer.alloc(20_000))],
    ['a ping of a wrong length', 'frameSize', encodeFrame(FRAME.ping, 0, 0, Buffer.alloc(7))],
    [
      'a window beyond all bounds',
      'flowControl',
      encodeFrame(FRAME.windowUpdate, 0, 0, numbers(0x7fff_ffff)),
    ],
    ['a push', 'protocol', encodeFrame(FRAME.pushPromise, 0, 1, Buffer.alloc(4))],
    [
      'pings without end',
      'calm',
      Buffer.concat(Array.from({ length: 10_001 }, () => encodeFrame(FRAME.ping, 0, 0, Buffer.alloc(8)))),
    ],
    [
      'resets without end',
      'calm',
      Buffer.concat(
        Array.from({ length: 10_001 }, (_, count) =>
          Buffer.concat([open(2 * count + 1), encodeFrame(FRAME.reset, 0, 2 * count + 1, numbers(8))]),
        ),
      ),
    ],
  ])('gets an error and is disconnected (violation: %s)', async (_, code, sent) => {
    // Stop the clock. The limit is on frames per second, and a busy machine takes longer than a second to read them
    // all.
    const stopped = vi.spyOn(clock, 'monotonicNow').mockReturnValue(systemClock.monotonicNow());
    onTestFinished(() => stopped.mockRestore());
    const rude = new Rude();
    rude.socket.write(sent);
    await until('the connection to end', () => rude.isOver);
    expect(rude.goodbye).toBe(HTTP2_CODES[code]);
    expect(violations).toEqual([code]);
    const client = connectHttp2(`http://127.0.0.1:${port}`);
    expect((await call(client, '/test/Echo', framed(Buffer.alloc(0)))).status).toBe('0');
    client.destroy();
  });

  it('cannot exceed the stream limit', async () => {
    const rude = new Rude();
    const most = apis.service.limits.inFlight;
    for (let count = 0; count <= most; count++) rude.socket.write(open(2 * count + 1));
    await until('a reset of the stream', () => rude.frames.some(({ type }) => type === FRAME.reset));
    const [reset] = rude.frames.filter(({ type }) => type === FRAME.reset);
    expect([reset?.stream, reset?.payload.readUInt32BE(0)]).toEqual([
      2 * most + 1,
      constants.NGHTTP2_REFUSED_STREAM,
    ]);
    rude.socket.destroy();
  });

  it('by sending plain HTTP/2 requests gets an HTTP error', async () => {
    const client = connectHttp2(`http://127.0.0.1:${port}`);
    const asked = client.request({ ':path': '/v1/status' });
    const [headers] = (await once(asked, 'response')) as [Record<string, unknown>];
    expect(headers[':status']).toBe(415);
    client.destroy();
  });
});
