import { describe, expect, it } from 'vitest';

import { connect, headersFrame } from '../../../testing/http2-session.ts';
import { HTTP2_CODES } from './errors.ts';
import { encodeFrame, FRAME, numbers } from './frames.ts';
import { encodeHeaders } from './hpack.ts';

describe('a silent client', () => {
  it('stays connected as long as it answers pings', async () => {
    const { pings, after, isOver } = connect({ answersPings: true });
    await after(600_000);
    expect(pings()).toBeGreaterThan(3);
    expect(isOver()).toBe(false);
  });

  it('stays connected as long as it is still reading the data sent before the ping', async () => {
    const { output, after, isOver } = connect();
    for (output.progressAt = 0; output.progressAt < 300_000; output.progressAt += 10_000) await after(10_000);
    expect(isOver()).toBe(false);
    await after(60_000);
    expect(isOver()).toBe(true);
  });

  it('is disconnected, and its streams are ended, if it does not answer a ping', async () => {
    const { pings, after, aborted, isOver } = connect();
    await after(60_000);
    expect(pings()).toBe(0);
    await after(60_000);
    expect([pings(), isOver()]).toEqual([1, false]);
    await after(19_000);
    expect(isOver()).toBe(false);
    await after(1_000);
    expect([isOver(), aborted()]).toEqual([true, 1]);
  });
});

it('the session lets a client ping after each answer, however many answers there are per second', () => {
  const { frames, streams, say } = connect();
  for (let answers = 0; answers < 10_100; answers++) {
    streams[0]?.write(Buffer.alloc(1));
    say(encodeFrame(FRAME.ping, 0, 0, Buffer.alloc(8)));
  }
  expect(frames.filter(({ type }) => type === FRAME.ping).length).toBe(10_100);
});

it("the session notifies a stream's listener when it resets the stream", () => {
  const { say, aborted } = connect();
  say(encodeFrame(FRAME.windowUpdate, 0, 1, numbers(0)));
  expect(aborted()).toBe(1);
});

it('the session withholds window updates while a client has too much unread response data', () => {
  const { frames, streams, say } = connect();
  const widenings = (): number =>
    frames.filter(({ type, stream }) => type === FRAME.windowUpdate && stream === 0).length;
  streams[0]?.write(Buffer.alloc(30_000_000));
  say(...Array.from({ length: 600 }, () => encodeFrame(FRAME.data, 0, 1, Buffer.alloc(16_384))));
  expect(widenings()).toBe(1);
  say(encodeFrame(FRAME.reset, 0, 1, numbers(8)));
  say();
  expect(widenings()).toBe(2);
});

describe('data written in one tick', () => {
  it('shares frames, and arrives complete and in order however it was split', () => {
    const { frames, streams, say } = connect();
    const [stream] = streams;
    const pieces = [1, 4_095, 4_096, 40_000, 0, 7].map((length, number) => Buffer.alloc(length, number));
    stream?.begin(encodeHeaders([]));
    for (const piece of pieces) stream?.write(piece);
    stream?.write(...pieces);
    say();
    const data = frames.filter(({ type }) => type === FRAME.data).map(({ payload }) => payload);
    // The client's window allows only this much for now.
    const taken = Buffer.concat([...pieces, ...pieces]).subarray(0, 65_535);
    expect(data).toHaveLength(4);
    expect(Buffer.concat(data).equals(taken)).toBe(true);
    const more = Buffer.alloc(4);
    more.writeUInt32BE(100_000);
    say(encodeFrame(FRAME.windowUpdate, 0, 0, more), encodeFrame(FRAME.windowUpdate, 0, 1, more));
    const all = frames.filter(({ type }) => type === FRAME.data).map(({ payload }) => payload);
    expect(Buffer.concat(all).equals(Buffer.concat([...pieces, ...pieces]))).toBe(true);
  });
});

it('the session resets only as many stalled streams as it must to unblock the other streams', async () => {
  const { session, streams, say, after, aborted } = connect({ answersPings: true });
  say(encodeFrame(FRAME.windowUpdate, 0, 0, numbers(2 ** 30)));
  for (let id = 3; id < 60; id += 2) say(headersFrame(id));
  for (const stream of streams) {
    stream.answer(Buffer.alloc(1), Buffer.alloc(1_048_576 + 65_535), Buffer.alloc(1));
    await after(0);
  }
  const resetAfter = async (ms: number): Promise<unknown> => {
    await after(ms);
    session.outbox.resetStalled();
    return { aborted: aborted(), holdsUp: session.outbox.unsentBytes >= 1_048_576 };
  };
  expect(await resetAfter(0)).toEqual({ aborted: 0, holdsUp: true });
  expect(await resetAfter(1_900)).toEqual({ aborted: 0, holdsUp: true });
  expect(await resetAfter(100)).toEqual({ aborted: 14, holdsUp: false });
});

it('the session resets unread streams when the server holds too many answers, even if the connection is within its own limit', async () => {
  const { session, output, streams, frames, say, after, aborted } = connect({ answersPings: true });
  say(encodeFrame(FRAME.windowUpdate, 0, 0, numbers(2 ** 30)));
  streams[0]?.answer(Buffer.alloc(1), Buffer.alloc(1_048_576 + 65_535), Buffer.alloc(1));
  const resetAfter = async (ms: number, isOverLimit: boolean): Promise<unknown> => {
    await after(ms);
    session.outbox.resetUnread(() => isOverLimit);
    await after(0);
    return [aborted(), output.bytes];
  };
  expect(await resetAfter(1_000, true)).toEqual([0, 1_048_576]);
  expect(await resetAfter(2_000, false)).toEqual([0, 1_048_576]);
  expect(await resetAfter(0, true)).toEqual([1, 0]);
  // etcd's clients resume their watches after this error code.
  expect(frames.at(-1)).toMatchObject({ type: FRAME.reset, payload: numbers(HTTP2_CODES.internal) });
});

it('the session keeps a stalled stream whose data has not reached the client yet', async () => {
  const { session, output, streams, say, after, aborted } = connect();
  say(encodeFrame(FRAME.windowUpdate, 0, 0, numbers(2 ** 30)));
  streams[0]?.answer(Buffer.alloc(1), Buffer.alloc(1_048_576), Buffer.alloc(1));
  for (let count = 0; count < 10; count++) {
    await after(1_000);
    session.outbox.resetUnread(() => true);
  }
  // Instead, the output account closes the connection if the client reads nothing at all.
  expect([aborted(), output.isBlocked]).toEqual([0, true]);
});

it('the session sends one frame of each stream in turn', () => {
  const { streams, frames, say } = connect();
  say(headersFrame(3), headersFrame(5));
  for (const [at, stream] of streams.entries()) stream.write(Buffer.alloc(at === 2 ? 10 : 1_048_576));
  say();
  expect(frames.filter(({ type }) => type === FRAME.data).map(({ stream }) => stream)).toEqual([
    1, 3, 5, 1, 3,
  ]);
});

it('the session tells the output account when the connection window is used up', () => {
  const { output, streams, say } = connect();
  // The stream has window left, and the connection has none.
  say(encodeFrame(FRAME.windowUpdate, 0, 1, numbers(2 ** 30)));
  streams[0]?.answer(Buffer.alloc(1), Buffer.alloc(100_000), Buffer.alloc(1));
  say();
  expect(output).toMatchObject({ bytes: 100_000 - 65_535, isBlocked: true });
  say(encodeFrame(FRAME.windowUpdate, 0, 0, numbers(2 ** 30)));
  expect(output).toMatchObject({ bytes: 0, isBlocked: false });
});
