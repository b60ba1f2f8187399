/*
 * The requirements of RFC 9113 and RFC 7541 for a server, by section. Unless a test says otherwise, the client has
 * opened stream 1. The requirements of gRPC are tested in `../grpc-api.test.ts`.
 */
import { describe, expect, it, vi } from 'vitest';

import { connect, fields, headersFrame, REQUEST } from '../../../testing/http2-session.ts';
import { HTTP2_CODES } from './errors.ts';
import { encodeFrame, encodeSettings, FLAG, FRAME, numbers, PREFACE, SETTING, type Frame } from './frames.ts';
import { encodeHeaders, HeaderDecoder, type Header } from './hpack.ts';
import type { Http2Stream } from './stream.ts';

const { endStream: END, endHeaders: WHOLE, padded: PADDED } = FLAG;
const MAX_WINDOW = 0x7fff_ffff;
const BLOCK = encodeHeaders(REQUEST);
const OK = encodeHeaders(fields(':status 200'));

const frame = (type: keyof typeof FRAME, stream: number, payload: Uint8Array | number, flags = 0): Buffer =>
  encodeFrame(FRAME[type], flags, stream, typeof payload === 'number' ? Buffer.alloc(payload) : payload);
const data = (stream: number, text: string, flags = 0): Buffer =>
  frame('data', stream, Buffer.from(text), flags);
const widen = (stream: number, bytes: number): Buffer => frame('windowUpdate', stream, numbers(bytes));
const setting = (name: keyof typeof SETTING, value: number): Buffer =>
  encodeSettings([[SETTING[name], value]]);
const cancel = (stream: number): Buffer => frame('reset', stream, numbers(HTTP2_CODES.cancel));
const block = (...parts: readonly (Buffer | number[])[]): Buffer =>
  frame('headers', 3, Buffer.concat(parts.map((part) => Buffer.from(part))), WHOLE);
const request = (...lines: readonly string[]): Buffer => headersFrame(3, [...REQUEST, ...fields(...lines)]);
const only = (...lines: readonly string[]): Buffer => headersFrame(3, fields(...lines));
const ofType = (frames: readonly Frame[], type: keyof typeof FRAME): Frame[] =>
  frames.filter((each) => each.type === FRAME[type]);
const sentBytes = (frames: readonly Frame[]): number =>
  ofType(frames, 'data').reduce((sum, { payload }) => sum + payload.length, 0);

/** The errors that the server has sent, such as `connection protocol` and `stream 3 refused`. */
function errorsIn(frames: readonly Frame[]): string[] {
  const nameOf = (code: number) => Object.entries(HTTP2_CODES).find(([, each]) => each === code)?.[0];
  return frames.flatMap(({ type, stream, payload }) => {
    if (type === FRAME.goAway) return [`connection ${nameOf(payload.readUInt32BE(4))}`];
    return type === FRAME.reset ? [`stream ${stream} ${nameOf(payload.readUInt32BE(0))}`] : [];
  });
}

type Case = readonly [rule: string, ...sent: Buffer[]];

const CONNECTION_ERRORS: Readonly<Record<string, readonly Case[]>> = {
  protocol: [
    ['4.3 another frame within a header block', frame('headers', 3, BLOCK), frame('ping', 0, 8)],
    [
      '4.3 a header block continued on another stream',
      frame('headers', 3, BLOCK),
      frame('continuation', 1, 0),
    ],
    ['5.1 DATA on an idle stream', data(3, 'x')],
    ['5.1 RST_STREAM on an idle stream', cancel(3)],
    ['5.1 WINDOW_UPDATE on an idle stream', widen(3, 1)],
    ['5.1.1 a stream with an even number', headersFrame(2)],
    ['5.1.1 a stream below the last one', headersFrame(5), headersFrame(3)],
    ['5.1.1 a stream that is opened again', cancel(1), headersFrame(1)],
    ['5.5 an unknown frame within a header block', frame('headers', 3, BLOCK), encodeFrame(99, 0, 3, BLOCK)],
    ['6.1 DATA on stream 0', data(0, 'x')],
    ['6.1 DATA with too much padding', frame('data', 1, Buffer.of(2, 0), PADDED)],
    ['6.1 the same on a closed stream', cancel(1), frame('data', 1, Buffer.of(2, 0), PADDED)],
    ['6.2 HEADERS on stream 0', headersFrame(0)],
    [
      '6.2 padding within the priority',
      frame('headers', 3, Buffer.of(1, 0, 0, 0, 0, 0), PADDED | FLAG.priority),
    ],
    ['6.3 PRIORITY on stream 0', frame('priority', 0, 5)],
    ['6.4 RST_STREAM on stream 0', cancel(0)],
    ['6.5 SETTINGS on a stream', frame('settings', 1, 0)],
    ['6.5.2 ENABLE_PUSH of 2', setting('enablePush', 2)],
    ['6.5.2 MAX_FRAME_SIZE too small', setting('maxFrame', 16_383)],
    ['6.5.2 MAX_FRAME_SIZE too large', setting('maxFrame', 2 ** 24)],
    ['6.7 PING on a stream', frame('ping', 1, 8)],
    ['6.8 GOAWAY on a stream', frame('goAway', 1, 8)],
    ['6.9 a connection window that grows by 0', widen(0, 0)],
    ['6.10 CONTINUATION after a whole block', frame('continuation', 1, 0, WHOLE)],
    ['8.4 PUSH_PROMISE', frame('pushPromise', 1, 4, WHOLE)],
  ],
  frameSize: [
    ['4.2 a frame above the maximum', frame('data', 1, 16_385)],
    ['4.2 DATA without room for its pad length', frame('data', 1, 0, PADDED)],
    ['4.2 HEADERS without room for its priority', frame('headers', 3, 4, FLAG.priority)],
    ['6.3 PRIORITY of 4 bytes', frame('priority', 1, 4)],
    ['6.4 RST_STREAM of 3 bytes', frame('reset', 1, 3)],
    ['6.5 an acknowledgement with settings', frame('settings', 0, 6, FLAG.ack)],
    ['6.5 SETTINGS of 5 bytes', frame('settings', 0, 5)],
    ['6.7 PING of 7 bytes', frame('ping', 0, 7)],
    ['6.8 GOAWAY of 7 bytes', frame('goAway', 0, 7)],
    ['6.9 WINDOW_UPDATE of 3 bytes', frame('windowUpdate', 0, 3)],
  ],
  flowControl: [
    ['6.5.2 INITIAL_WINDOW_SIZE too large', setting('initialWindow', 2 ** 31)],
    ['6.9.1 a connection window too large', widen(0, MAX_WINDOW)],
    ['6.9.2 a setting that makes a window too large', widen(1, 1), setting('initialWindow', MAX_WINDOW)],
  ],
  compression: [
    ['HPACK 2.3.3 an index beyond both tables', block([0x80 | 62])],
    ['HPACK 2.3.3 the same for a name', block([0x40 | 62, 0])],
    ['HPACK 4.2 a size update after a field', block(BLOCK, [0x20])],
    [
      'HPACK 4.3 an entry that a size update evicted',
      block(BLOCK, [0x40, 1, 97, 0]),
      frame('headers', 5, Buffer.of(0x20, 0x80 | 62), WHOLE),
    ],
    ['HPACK 4.4 an entry larger than the table', block([0x20 | 10, 0x40, 1, 97, 0, 0x80 | 62])],
    ['HPACK 5.1 an integer that is too large', block([0xff, 0xff, 0xff, 0xff, 0xff, 0x7f])],
    ['HPACK 5.2 a string beyond the block', block([0x04, 5, 47])],
    ['HPACK 5.2 padding of more than 7 bits', block([0x04, 0x82, 0x63, 0xff])],
    ['HPACK 5.2 padding that is not all ones', block([0x04, 0x81, 0x60])],
    ['HPACK 5.2 the end-of-string symbol', block([0x04, 0x84, 0xff, 0xff, 0xff, 0xff])],
    ['HPACK 6.1 index 0', block([0x80])],
    ['HPACK 6.3 a table above the setting', block([0x3f, 0xe2, 0x1f])],
  ],
  calm: [
    [
      '10.5 CONTINUATION without end',
      frame('headers', 3, 0),
      ...Array<Buffer>(8).fill(frame('continuation', 3, 0)),
    ],
    ['10.5 empty DATA without end', ...Array<Buffer>(10_001).fill(frame('data', 1, 1, PADDED))],
    ['10.5 PRIORITY without end', ...Array<Buffer>(10_001).fill(frame('priority', 1, 5))],
    ['10.5 SETTINGS without end', ...Array<Buffer>(10_001).fill(encodeSettings([]))],
  ],
};

const withField = (header: Header): Buffer => headersFrame(3, [...REQUEST, header]);

const STREAM_ERRORS: Readonly<Record<string, readonly Case[]>> = {
  streamClosed: [
    ['5.1 DATA after the end of a request', headersFrame(3, REQUEST, END), data(3, 'x')],
    ['5.1 HEADERS after the end of a request', headersFrame(3, REQUEST, END), headersFrame(3, [], END)],
  ],
  flowControl: [['6.9.1 a stream window too large', request(), widen(3, MAX_WINDOW)]],
  calm: [
    [
      '10.5.1 headers above the limit',
      block(BLOCK, [0x40, 1, 97, 100], Buffer.alloc(100, 97), Buffer.alloc(300, 0x80 | 62)),
    ],
  ],
  protocol: [
    ['6.9 a stream window that grows by 0', request(), widen(3, 0)],
    ['8.1 trailers that do not end the request', request(), headersFrame(3, fields('a b'))],
    ['8.1 a pseudo-header in trailers', request(), headersFrame(3, fields(':path /'), END)],
    ['8.1.1 more content than its length', request('content-length 1'), data(3, 'xy')],
    ['8.1.1 less content than its length', request('content-length 3'), data(3, 'xy', END)],
    ['8.1.1 the same before trailers', request('content-length 3'), headersFrame(3, [], END)],
    ['8.1.1 a length without content', headersFrame(3, [...REQUEST, ...fields('content-length 1')], END)],
    ['8.1.1 a length that is no number', request('content-length -1')],
    ['8.1.1 two lengths', request('content-length 1', 'content-length 2')],
    ...['Upper', 'a b', 'a:b', 'a\x7f', 'ü', ''].map((name): Case => [
      `8.2.1 the name ${JSON.stringify(name)}`,
      withField({ name, value: 'x' }),
    ]),
    ...['a\0b', 'a\rb', 'a\nb', ' a', 'a ', '\ta', 'a\t'].map((value): Case => [
      `8.2.1 the value ${JSON.stringify(value)}`,
      withField({ name: 'x', value }),
    ]),
    ['8.2.1 a line feed in a pseudo-header', only(':method POST', ':scheme http', ':path /\n/')],
    ...['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding', 'upgrade'].map((name): Case => [
      `8.2.2 ${name}`,
      request(`${name} x`),
    ]),
    ['8.2.2 te with more than trailers', request('te trailers, gzip')],
    ['8.3 an unknown pseudo-header', request(':protocol websocket')],
    ['8.3 the pseudo-header of an answer', request(':status 200')],
    ['8.3 a pseudo-header after a field', request('a b', ':authority x')],
    ...REQUEST.flatMap((header): Case[] => [
      [`8.3 ${header.name} twice`, withField(header)],
      [
        `8.3.1 no ${header.name}`,
        headersFrame(
          3,
          REQUEST.filter((each) => each !== header),
        ),
      ],
      [
        `8.3.1 an empty ${header.name}`,
        headersFrame(
          3,
          REQUEST.map((each) => (each === header ? { ...each, value: '' } : each)),
        ),
      ],
    ]),
    ['8.3.1 a path without a slash', only(':method POST', ':scheme http', ':path *')],
    ['8.5 CONNECT with a path', only(':method CONNECT', ':authority a:1', ':path /')],
    ['8.5 CONNECT without an authority', only(':method CONNECT')],
  ],
};

/** Each case opens stream 3 and sends the body `x`. */
const ACCEPTED: readonly Case[] = [
  ['4.1 unknown flags', headersFrame(3, REQUEST, 0x52), data(3, 'x', END | 0xf6)],
  ['4.1 the reserved bit', headersFrame(2 ** 31 + 3), data(3, 'x', END)],
  [
    '4.3 a block in several frames',
    frame('headers', 3, BLOCK.subarray(0, 3)),
    frame('continuation', 3, 0),
    frame('continuation', 3, BLOCK.subarray(3), WHOLE),
    data(3, 'x', END),
  ],
  ['5.1 PRIORITY on an idle stream', frame('priority', 9, 5), request(), data(3, 'x', END)],
  [
    '5.1 frames on a closed stream',
    cancel(1),
    widen(1, 1),
    cancel(1),
    data(1, 'y'),
    headersFrame(1, [], END),
    request(),
    data(3, 'x', END),
  ],
  ['5.1 WINDOW_UPDATE after the end of a request', request(), data(3, 'x', END), widen(3, 1)],
  [
    '5.5 unknown frames',
    encodeFrame(99, 0xff, 0, BLOCK),
    encodeFrame(99, 0, 8, BLOCK),
    request(),
    data(3, 'x', END),
  ],
  [
    '6.1 padding, which is no content',
    request('content-length 1'),
    frame('data', 3, Buffer.of(2, 120, 0, 0), PADDED | END),
  ],
  [
    '6.2 padding and priority',
    frame(
      'headers',
      3,
      Buffer.concat([Buffer.of(1, 0, 0, 0, 0, 9), BLOCK, Buffer.of(0)]),
      WHOLE | PADDED | FLAG.priority,
    ),
    data(3, 'x', END),
  ],
  ['6.5.2 an unknown setting', encodeSettings([[999, 1]]), request(), data(3, 'x', END)],
  ['7 an unknown error code', frame('reset', 1, numbers(999)), request(), data(3, 'x', END)],
  ['8.1 trailers', request(), data(3, 'x'), headersFrame(3, fields('a b'), END)],
  ['8.2 te, an empty value, and spaces within one', request('te trailers', 'a ', 'b c d'), data(3, 'x', END)],
  ['8.3.1 OPTIONS for the server', only(':method OPTIONS', ':scheme http', ':path *'), data(3, 'x', END)],
  ['8.5 CONNECT', only(':method CONNECT', ':authority a:1'), data(3, 'x', END)],
  ['HPACK 4.2 two size updates', block([0x20, 0x3f, 0xe1, 0x1f], BLOCK), data(3, 'x', END)],
  ['HPACK 6.2.3 a field that is never indexed', block([0x83, 0x86, 0x14, 1, 47]), data(3, 'x', END)],
];

const named = (cases: readonly Case[]) =>
  cases.map(([rule, ...sent]) => [rule, Buffer.concat(sent)] as const);

describe.each(Object.entries(CONNECTION_ERRORS))('the connection ends with the error %s', (code, cases) => {
  it.each(named(cases))('%s', (_, sent) => {
    const { frames, streams, say } = connect();
    say(sent);
    expect(errorsIn(frames)).toEqual([`connection ${code}`]);
    expect(streams.every(({ isOver }) => isOver)).toBe(true);
  });
});

describe.each(Object.entries(STREAM_ERRORS))('only the stream ends with the error %s', (code, cases) => {
  it.each(named(cases))('%s', (_, sent) => {
    const { frames, streams, heard, say } = connect();
    say(sent, headersFrame(5));
    expect(errorsIn(frames)).toEqual([`stream 3 ${code}`]);
    expect(streams.filter(({ isOver }) => !isOver).map(({ id }) => id)).toEqual([1, 5]);
    expect(heard.filter((each) => each !== 'end')).toEqual([]);
  });
});

it.each(named(ACCEPTED))('the server accepts this input, whole or byte by byte: %s', (_, sent) => {
  for (const pieces of [[sent], [...sent].map((byte) => Buffer.of(byte))]) {
    const { frames, heard, say } = connect();
    say(...pieces);
    expect([errorsIn(frames), heard]).toEqual([[], ['x', 'end']]);
  }
});

it.each([
  ['another text', Buffer.from('PRI * HTTP/2.0\r\n\r\nXX\r\n\r\n')],
  ['no SETTINGS', Buffer.concat([PREFACE, headersFrame(1)])],
  ['an acknowledgement', Buffer.concat([PREFACE, frame('settings', 0, 0, FLAG.ack)])],
])('the server refuses an invalid connection preface (3.4): %s', (_, sent) => {
  const { frames } = connect({ first: [sent] });
  expect([frames[0]?.type, errorsIn(frames)]).toEqual([FRAME.settings, ['connection protocol']]);
});

describe('the server', () => {
  function open() {
    const connection = connect();
    connection.frames.length = 0;
    return { ...connection, stream: connection.streams[0] as Http2Stream };
  }

  it('sends no frame above 16,384 bytes, and splits a longer header block into CONTINUATION frames (4.2, 4.3)', () => {
    const { frames, stream, say } = open();
    const trailers = fields(`a ${'x'.repeat(20_000)}`);
    say(data(1, '', END));
    stream.answer(OK, Buffer.alloc(20_000), encodeHeaders(trailers));
    say();
    const [last, rest] = frames.slice(-2) as [Frame, Frame];
    expect([last.type, last.flags, rest.type, rest.flags]).toEqual([
      FRAME.headers,
      END,
      FRAME.continuation,
      WHOLE,
    ]);
    expect(new HeaderDecoder(Infinity).decode(Buffer.concat([last.payload, rest.payload]))).toEqual(trailers);
  });

  it('decodes the headers of a stream that it refuses (4.3)', () => {
    const { frames, say } = open();
    say(block([0x44, 1, 47]), frame('headers', 5, Buffer.of(0x83, 0x86, 0x80 | 62), WHOLE));
    expect(errorsIn(frames)).toEqual(['stream 3 protocol']);
  });

  it('begins the next header block with a size update when the client has set the table size (4.3.1)', () => {
    const { frames, stream, say } = open();
    say(setting('headerTable', 100));
    stream.answer(OK, Buffer.alloc(0), OK);
    say();
    expect(ofType(frames, 'headers').map(({ payload }) => [...payload])).toEqual([[0x20, 0x88], [0x88]]);
  });

  it('refuses streams above its limit in a way that lets the client retry them (5.1.2, 8.7)', () => {
    const { frames, streams, say } = open();
    say(...Array.from({ length: 100 }, (_, at) => headersFrame(2 * at + 3)));
    expect([streams.length, errorsIn(frames)]).toEqual([100, ['stream 201 refused']]);
  });

  it('ends only the affected connection after an internal error (5.4.1)', () => {
    const { frames, heard, stream, say } = open();
    vi.spyOn(stream.listener ?? expect.unreachable(), 'onData').mockImplementation(() => {
      throw new RangeError('a bug');
    });
    say(data(1, 'x'));
    expect([errorsIn(frames), heard]).toEqual([['connection internal'], ['RangeError: a bug']]);
  });

  it('sends nothing on a stream that the client has reset (5.4.2, 6.4)', () => {
    const { frames, stream, say, aborted } = open();
    stream.write(Buffer.alloc(1));
    say(cancel(1));
    stream.end(OK);
    say();
    expect([frames, aborted()]).toEqual([[], 1]);
  });

  it('acknowledges SETTINGS and PING, but does not reply to an acknowledgement (6.5.3, 6.7)', () => {
    const { frames, say } = open();
    const payload = Buffer.from('12345678');
    say(
      encodeSettings([]),
      frame('settings', 0, 0, FLAG.ack),
      frame('ping', 0, payload),
      frame('ping', 0, 8, FLAG.ack),
    );
    expect(frames).toEqual([
      { type: FRAME.settings, flags: FLAG.ack, stream: 0, payload: Buffer.alloc(0) },
      { type: FRAME.ping, flags: FLAG.ack, stream: 0, payload },
    ]);
  });

  it('serves no stream that is opened after it has sent GOAWAY (6.8)', () => {
    const { frames, session, streams, say } = open();
    session.close();
    say(headersFrame(3), widen(0, 0));
    expect(ofType(frames, 'goAway').map(({ payload }) => payload.readUInt32BE(0))).toEqual([1, 1]);
    expect(streams).toHaveLength(1);
  });

  it('still serves new streams after a graceful GOAWAY, until the client has acknowledged the PING (6.8)', () => {
    const { frames, session, streams, say } = open();
    session.drain();
    const [ping] = ofType(frames, 'ping');
    say(headersFrame(3), frame('ping', 0, ping?.payload ?? 8, FLAG.ack), headersFrame(5));
    expect(ofType(frames, 'goAway').map(({ payload }) => payload.readUInt32BE(0))).toEqual([2 ** 31 - 1, 3]);
    expect(streams).toHaveLength(2);
  });

  it('answers the open streams of a client that sends GOAWAY (6.8)', () => {
    const { frames, stream, say } = open();
    say(frame('goAway', 0, 8));
    stream.answer(OK, Buffer.alloc(3), OK);
    expect(sentBytes(frames)).toBe(3);
  });

  it('replenishes the connection window for DATA on a closed stream (6.9)', () => {
    const { frames, say } = open();
    say(cancel(1), ...Array<Buffer>(513).fill(frame('data', 1, 16_384)));
    expect(ofType(frames, 'windowUpdate')).toMatchObject([{ stream: 0, payload: numbers(513 * 16_384) }]);
  });

  it('refuses DATA beyond the connection window (6.9.1)', () => {
    const { frames, stream, say } = open();
    // The server does not replenish the window while the client reads no answers.
    stream.write(Buffer.alloc(30_000_000));
    say(...Array<Buffer>(1_025).fill(frame('data', 1, 16_384)));
    expect(errorsIn(frames)).toEqual(['connection flowControl']);
  });

  it('respects the stream and connection windows, even if a setting makes a window negative (6.9.1, 6.9.2)', () => {
    const { frames, stream, say } = open();
    const after = (...sent: readonly Buffer[]): number => (say(...sent), sentBytes(frames));
    say(setting('initialWindow', 10));
    stream.write(Buffer.alloc(100_000));
    expect(after()).toBe(10);
    expect(after(setting('initialWindow', 4), widen(1, 6))).toBe(10);
    expect(after(setting('initialWindow', 5))).toBe(11);
    expect(after(widen(1, 100_000))).toBe(65_535);
    expect(after(widen(0, 5))).toBe(65_540);
  });

  it('resets a stream with NO_ERROR if the request continues after its answer (8.1)', () => {
    const { frames, stream, say } = open();
    stream.end(OK);
    say();
    expect([frames[0]?.flags, errorsIn(frames)]).toEqual([END | WHOLE, ['stream 1 none']]);
  });

  it('counts resets that a client provokes towards the flood limit, like resets that the client sends (10.5)', () => {
    const { frames, say } = open();
    say(Buffer.concat(Array.from({ length: 10_001 }, (_, at) => headersFrame(2 * at + 3, []))));
    expect(errorsIn(frames).at(-1)).toBe('connection calm');
  });

  it('iterates over its streams only once for a thousand window updates or window settings (10.5)', () => {
    const { stream, say } = open();
    say(setting('initialWindow', 0));
    stream.write(Buffer.alloc(10_000));
    say();
    const flush = vi.spyOn(stream, 'flush');
    say(...Array<Buffer>(1_000).fill(widen(0, 1)));
    say(encodeSettings(Array.from({ length: 1_000 }, (_, at) => [SETTING.initialWindow, at])));
    expect(flush).toHaveBeenCalledTimes(1);
  });
});
