import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

import { VirtualClock } from '@seaworthy/core/testing';

import {
  encodeFrame,
  encodeSettings,
  FLAG,
  FRAME,
  FrameReader,
  PREFACE,
  type Frame,
} from '../api/grpc/http2/frames.ts';
import { encodeHeaders, type Header } from '../api/grpc/http2/hpack.ts';
import { Http2Session } from '../api/grpc/http2/session.ts';
import type { Http2Stream } from '../api/grpc/http2/stream.ts';

/** Headers from lines such as `:path /`. */
export function fields(...lines: readonly string[]): Header[] {
  return lines.map((line) => ({
    name: line.slice(0, line.indexOf(' ')),
    value: line.slice(line.indexOf(' ') + 1),
  }));
}

export const REQUEST: readonly Header[] = fields(':method POST', ':scheme http', ':path /');

export function headersFrame(stream: number, headers: readonly Header[] = REQUEST, flags = 0): Buffer {
  return encodeFrame(FRAME.headers, FLAG.endHeaders | flags, stream, encodeHeaders(headers));
}

export interface TestConnection {
  readonly session: Http2Session;
  readonly output: { readonly bytes: number; readonly isBlocked: boolean; progressAt: number };
  /** The frames that the server has sent. */
  readonly frames: Frame[];
  readonly streams: Http2Stream[];
  /**
   * The events on the server's side: the pieces of request bodies as text, `end` for the end of a body, and the
   * server's errors.
   */
  readonly heard: string[];
  readonly say: (...pieces: readonly Buffer[]) => void;
  readonly pings: () => number;
  readonly after: (ms: number) => Promise<void>;
  readonly aborted: () => number;
  readonly isOver: () => boolean;
}

/** A connection whose other end is the test. By default the client has sent its preface and opened stream 1. */
export function connect({
  answersPings = false,
  first = [PREFACE, encodeSettings([]), headersFrame(1)],
} = {}): TestConnection {
  const clock = new VirtualClock();
  const reader = new FrameReader();
  const frames: Frame[] = [];
  const duplex = new Duplex({
    read: () => undefined,
    write: (piece: Buffer, _encoding, done) => {
      const read = [...reader.read(Buffer.from(piece))];
      frames.push(...read);
      for (const { type, flags, payload } of read)
        if (answersPings && type === FRAME.ping && flags === 0)
          clock.defer(() => duplex.emit('data', encodeFrame(FRAME.ping, FLAG.ack, 0, payload)));
      done();
    },
  });
  const self = () => duplex;
  const socket = Object.assign(duplex, { setNoDelay: self, setKeepAlive: self }) as unknown as Socket;
  const streams: Http2Stream[] = [];
  let aborted = 0;
  const heard: string[] = [];
  const output = {
    bytes: 0,
    isBlocked: false,
    progressAt: -Infinity,
    reportDrop: () => undefined,
    hold: (bytes: number) => void (output.bytes += bytes),
  };
  const session = new Http2Session({
    socket,
    clock,
    output,
    maxStreams: 100,
    onRequest: (stream) => {
      streams.push(stream);
      return {
        onData: (bytes) => heard.push(bytes.toString('latin1', 0, 10)),
        onEnd: () => heard.push('end'),
        onAbort: () => aborted++,
      };
    },
    onWritable: () => undefined,
    onEnd: () => undefined,
    onInternal: (error) => heard.push(String(error)),
  });
  const say = (...pieces: readonly Buffer[]): void => {
    for (const piece of pieces) socket.emit('data', piece);
    clock.runDeferred();
  };
  say(...first);
  const pings = (): number => frames.filter(({ type, flags }) => type === FRAME.ping && flags === 0).length;
  const after = async (ms: number): Promise<void> => {
    clock.advance(ms);
    clock.runDeferred();
    // Node's streams emit their events in a later tick.
    await new Promise((resolve) => setImmediate(resolve));
  };
  return {
    session,
    output,
    heard,
    frames,
    streams,
    say,
    pings,
    after,
    aborted: () => aborted,
    isOver: () => socket.destroyed,
  };
}
