import { liveBytes, useUpSlab } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { connect, headersFrame } from '../../../testing/http2-session.ts';
import { encodeFrame, FRAME, numbers } from './frames.ts';
import { OutgoingBytes } from './outgoing-bytes.ts';

it('a stalled stream buffers many short messages with little memory overhead', async () => {
  const { streams, frames, say } = connect();
  const [stream] = streams;
  stream?.write(Buffer.alloc(65_535));
  say();
  frames.length = 0;
  const count = 50_000;
  const before = await liveBytes();
  for (let number = 0; number < count; number++) {
    stream?.write(Buffer.allocUnsafe(40).fill(number));
    if (number % 10 === 0) useUpSlab();
  }
  expect((await liveBytes()) - before).toBeLessThan(2 * 40 * count);
  say(...[0, 1].map((id) => encodeFrame(FRAME.windowUpdate, 0, id, numbers(40 * count))));
  const sent = Buffer.concat(frames.filter(({ type }) => type === FRAME.data).map(({ payload }) => payload));
  const expected = Buffer.concat(Array.from({ length: count }, (_, number) => Buffer.alloc(40, number)));
  expect(sent.equals(expected)).toBe(true);
});

it('an idle connection keeps neither buffer slabs nor received bytes alive', async () => {
  const count = 300;
  const connections = Array.from({ length: count }, () => connect());
  const others = new OutgoingBytes();
  const before = await liveBytes();
  for (const { say, frames } of connections) {
    const received = Buffer.alloc(65_536);
    const ping = encodeFrame(FRAME.ping, 0, 0, Buffer.alloc(8));
    const length = Buffer.concat([headersFrame(3), ping, ping.subarray(0, 4)]).copy(received);
    say(received.subarray(0, length));
    frames.length = 0;
    useUpSlab();
    for (let piece = 0; piece < 32; piece++) others.add(new Uint8Array(2_048));
    others.take();
  }
  expect(((await liveBytes()) - before) / count).toBeLessThan(4_096);
  expect(connections.every(({ streams }) => streams.length === 2)).toBe(true);
});
