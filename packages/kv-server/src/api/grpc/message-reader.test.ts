import { gzipSync } from 'node:zlib';

import { VirtualClock } from '@seaworthy/core/testing';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { RequestMemory } from '../../admission/request-memory.ts';
import { MAX_MESSAGE_BYTES, MessageReader } from './message-reader.ts';

function framed(message: Buffer, flag = 0): Buffer {
  const prefix = Buffer.of(flag, 0, 0, 0, 0);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

function setUp(memoryBytes = 1_048_576) {
  const clock = new VirtualClock();
  const memory = new RequestMemory(clock, memoryBytes);
  const heard: (Buffer | string)[] = [];
  const reader = new MessageReader(
    memory,
    'gzip',
    (message) => heard.push(message),
    ({ code }) => heard.push(code),
  );
  /** Runs all pending work that does not wait for the next tick. */
  const respond = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  const finish = async (): Promise<void> => {
    for (await respond(); reader.pending !== null; await respond()) clock.runDeferred();
  };
  return { memory, reader, heard, respond, finish };
}

it('the reader reserves no memory for further messages once the call has ended', () => {
  const memory = new RequestMemory(new VirtualClock(), 1_048_576);
  const close = (): void => reader.close();
  const reader: MessageReader = new MessageReader(memory, 'identity', close, close);
  reader.add(Buffer.of(0, 0, 0, 0, 0, 0, 0, 1, 0, 0));
  expect(memory.taken).toBe(0);
});

it('the reader yields the same messages however the bytes are split', async () => {
  const messages = fc.array(fc.tuple(fc.nat(3_000), fc.boolean()), { maxLength: 6 });
  await fc.assert(
    fc.property(messages, fc.oneof(fc.nat(6), fc.nat(5_000)), async (drawn, step) => {
      const { memory, reader, heard, finish } = setUp();
      const sent = drawn.map(([length], at) => Buffer.alloc(length, at));
      const bytes = Buffer.concat(
        sent.map((each, at) => (drawn[at]?.[1] === true ? framed(gzipSync(each), 1) : framed(each))),
      );
      for (let at = 0; at < bytes.length; at += step + 1) reader.add(bytes.subarray(at, at + step + 1));
      await finish();
      expect(heard.map((each) => each.toString('hex'))).toEqual(sent.map((each) => each.toString('hex')));
      expect([memory.taken, reader.isIncomplete]).toEqual([0, false]);
    }),
    { numRuns: 60 },
  );
});

it('the reader decompresses only one large message per tick', async () => {
  const { reader, heard, respond, finish } = setUp();
  const message = framed(gzipSync(Buffer.alloc(MAX_MESSAGE_BYTES)), 1);
  for (let count = 0; count < 3; count++) reader.add(message);
  await respond();
  expect(heard).toHaveLength(1);
  await finish();
  expect(heard.map(({ length }) => length)).toEqual([1, 2, 3].map(() => MAX_MESSAGE_BYTES));
});

it('the reader decompresses a message that consists of several concatenated gzip streams', async () => {
  const { reader, heard, finish } = setUp();
  reader.add(framed(Buffer.concat([gzipSync('first, '), gzipSync('2')]), 1));
  await finish();
  expect(heard.map(String)).toEqual(['first, 2']);
});

it('the reader fails when the messages that await decompression use up its memory', async () => {
  const { memory, reader, heard, finish } = setUp(65_536);
  const message = framed(gzipSync(''), 1);
  for (let count = 0; count < 100; count++) reader.add(message);
  await finish();
  expect([heard, memory.taken]).toEqual([['resourceExhausted'], 0]);
});
