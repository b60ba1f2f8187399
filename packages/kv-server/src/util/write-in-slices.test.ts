import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { finished } from 'node:stream/promises';

import { liveBytes, useUpSlab } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { writeInSlices } from './write-in-slices.ts';

function setUp(later: (done: (error?: Error) => void) => void) {
  const writes: Buffer[] = [];
  let progress = 0;
  const stream = new Writable({
    decodeStrings: false,
    writev: (chunks, done) => {
      writes.push(Buffer.concat(chunks.map(({ chunk }) => Buffer.from(chunk as string))));
      later(done);
    },
    write: (chunk: string, _, done) => {
      writes.push(Buffer.from(chunk));
      later(done);
    },
  });
  const overhead = writeInSlices(
    stream as Socket,
    () => 100,
    (bytes) => (progress += bytes),
  );
  return { stream, writes, overhead, progress: () => progress };
}

it.each([
  ['at once', (done: () => void) => done()],
  ['later', (done: () => void) => void setImmediate(done)],
])('writeInSlices writes all bytes in order and in slices (the socket accepts them %s)', async (_, later) => {
  const { stream, writes, progress } = setUp(later);
  const chunks = [randomBytes(350), 'short', '', 'ü€'.repeat(90), randomBytes(100), randomBytes(1)];
  for (const chunk of chunks) stream.write(chunk);
  await finished(stream.end());
  const expected = Buffer.concat(chunks.map((chunk) => Buffer.from(chunk)));
  expect(Buffer.concat(writes)).toEqual(expected);
  expect(Math.max(...writes.map(({ length }) => length))).toBe(100);
  expect(progress()).toBe(expected.length);
});

// This test notices if a socket of Node.js stops writing through `_write` and `_writev`.
it('writeInSlices splits both single and batched writes to a real TCP socket', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [socket] = (await once(server, 'connection')) as [Socket];
  onTestFinished(() => {
    for (const end of [client, socket]) end.destroy();
    server.close();
  });
  const slices: number[] = [];
  writeInSlices(
    socket,
    () => 100,
    (bytes) => slices.push(bytes),
  );
  const [single, ...batch] = [randomBytes(250), randomBytes(80), randomBytes(80)];
  await new Promise((resolve) => socket.write(single, resolve));
  socket.cork();
  for (const chunk of batch) socket.write(chunk);
  socket.end();
  expect(await buffer(client)).toEqual(Buffer.concat([single, ...batch]));
  expect(slices.filter((bytes) => bytes > 0).sort((a, b) => a - b)).toEqual([50, 60, 100, 100, 100]);
});

it('writeInSlices fails a write as soon as one of its slices fails', async () => {
  const { stream, writes } = setUp((done) => done(new Error('reset')));
  await expect(finished(stream.end(randomBytes(350)))).rejects.toThrow('reset');
  expect(writes).toHaveLength(1);
});

it('writeInSlices retains no more memory for queued short writes than it reports', async () => {
  let resume: (() => void) | null = null;
  const { stream, overhead } = setUp((done) => (resume === null ? (resume = done) : setImmediate(done)));
  const before = await liveBytes();
  for (let count = 0; count < 10_000; count++) {
    stream.write(Buffer.allocUnsafe(80));
    useUpSlab();
  }
  expect((await liveBytes()) - before).toBeLessThan(1.25 * (stream.writableLength + overhead()));
  resume!();
  await finished(stream.end());
  expect(overhead()).toBe(0);
});
