import { once } from 'node:events';
import {
  connect,
  constants,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type IncomingHttpHeaders,
} from 'node:http2';
import type { Socket } from 'node:net';

import { encodeCommand } from '@seaworthy/client/wire';
import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, expect, it } from 'vitest';

import type { Waiter } from '../../admission/semaphore.ts';
import { GrpcMeter } from '../../health/grpc-meter.ts';
import { closeApis, openApis, type OpenApis } from '../../testing/apis.ts';
import { fakeMemory } from '../../testing/fake-memory.ts';
import { testClock } from '../../testing/test-clock.ts';
import { GrpcApi } from './grpc-api.ts';
import { bytes, MessageType } from './message-type.ts';
import { unary, type Method } from './method.ts';

const MIB = 1_048_576;
const text = new MessageType({ text: bytes(1) });
let apis: OpenApis;
let client: ClientHttp2Session;
/** For each write that has begun, the function that finishes it. */
let writes: (() => void)[];
/** For each delayed read, the function that lets it continue. */
let delayed: Waiter[];
let echoes: number;
/** Added to the time of the API's clock. */
let skippedMs: number;

const methods = new Map<string, Method>([
  [
    '/test/Echo',
    unary(text, text, (asked) => {
      echoes++;
      return Promise.resolve(asked);
    }),
  ],
  [
    '/test/Query',
    unary(
      text,
      text,
      (asked, { whenWritable }) => new Promise((resolve) => whenWritable(() => resolve(asked))),
    ),
  ],
  [
    '/test/Delayed',
    unary(text, text, (_, { caller, gate }) => {
      const context = {
        caller,
        gate,
        delaysGets: true,
        whenWritable: (run: Waiter) => void delayed.push(run),
      };
      const get = encodeCommand({ op: 'get', key: Buffer.from('k'), serializable: false });
      return new Promise((resolve) => apis.service.execute(get, () => resolve({}), context));
    }),
  ],
  [
    '/test/List',
    unary(text, text, async (_, { gate }) => {
      await gate?.beginList();
      if (gate?.admits(2 * MIB) === false) await new Promise((resolve) => gate.wait(2 * MIB, resolve));
      return { text: Buffer.alloc(2 * MIB) };
    }),
  ],
  [
    '/test/Write',
    unary(text, text, async (_, { gate }) => {
      await gate?.expect(MIB);
      await new Promise<void>((finish) => writes.push(finish));
      return {};
    }),
  ],
]);

beforeEach(async () => {
  [writes, delayed, echoes, skippedMs] = [[], [], 0, 0];
  const grpc = {
    take: (socket: Socket) => api.take(socket),
    close: () => api.close(),
    closeNow: () => api.closeNow(),
  } as unknown as GrpcApi;
  apis = await openApis({ grpc, headroom: fakeMemory(testClock(), { resident: 380, used: 300 }).headroom });
  const clock = testClock();
  const api: GrpcApi = new GrpcApi({
    meter: new GrpcMeter(),
    service: apis.service,
    clock: { ...clock, monotonicNow: () => clock.monotonicNow() + skippedMs },
    methods,
    onViolation: (_, error) => expect.unreachable(String(error)),
    onInternal: (error) => expect.unreachable(String(error)),
  });
  client = connect(`http://127.0.0.1:${apis.listener.address.port}`, { maxSessionMemory: 1_000 });
});

afterEach(async () => {
  client.destroy();
  await closeApis();
});

/** Starts a call whose answer the client does not read. */
function begin(path: string, length = 0): ClientHttp2Stream {
  const stream = client.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
  return stream.on('error', () => undefined).end(text.encodeFramed({ text: Buffer.alloc(length) }));
}

function statusOf(stream: ClientHttp2Stream): Promise<unknown> {
  return new Promise((resolve) =>
    stream.resume().on('trailers', (it: IncomingHttpHeaders) => resolve(it['grpc-status'])),
  );
}

it("the server limits a connection's concurrent writes by the expected size of their answers", async () => {
  const statuses = Array.from({ length: 10 }, () => statusOf(begin('/test/Write')));
  expect(await statusOf(begin('/test/Echo'))).toBe('0');
  expect(writes).toHaveLength(4);
  for (let at = 0; at < 10; at++) (await until('the next write', () => writes[at]))();
  expect(await Promise.all(statuses)).toEqual(Array(10).fill('0'));
});

it('the server resets streams whose unread answers keep the client from sending requests', async () => {
  for (let count = 1; count <= 60; count++) {
    begin('/test/Echo', MIB / 2 + 300_000);
    await until(`request ${count} to arrive`, () => echoes === count);
  }
  expect(await statusOf(begin('/test/Echo'))).toBe('0');
});

/** Uses up the node's budget for unsent bytes until the returned function is called. */
function exhaustBudget(): () => void {
  const { output } = apis.service.memoryGuard;
  output.add(512 * MIB);
  return () => output.add(-512 * MIB);
}

it('the server sends no long answer while it holds too many unsent bytes', async () => {
  const release = exhaustBudget();
  const long = begin('/test/Echo', 1_200_000);
  let received = 0;
  long.on('data', ({ length }: Buffer) => (received += length));
  await until('the request to arrive', () => echoes === 1);
  // Each call takes at least one tick, so these calls would give a long answer enough ticks to make progress.
  for (let count = 0; count < 20; count++) expect(await statusOf(begin('/test/Echo'))).toBe('0');
  expect(received).toBeLessThan(100);
  release();
  expect(await statusOf(long)).toBe('0');
  await until('nothing to be unsent', () => apis.service.memoryGuard.output.bytes === 0);
});

it('a long answer that waits for memory does not block the queries on its connection', async () => {
  exhaustBudget();
  const long = begin('/test/Echo', 1_200_000);
  await until('the request to arrive', () => echoes === 1);
  for (let count = 0; count < 20; count++) expect(await statusOf(begin('/test/Query'))).toBe('0');
  long.close(constants.NGHTTP2_CANCEL);
  expect(await statusOf(begin('/test/Query'))).toBe('0');
});

it("time spent waiting for memory does not count towards the server's timeout", async () => {
  const release = exhaustBudget();
  const lists = [statusOf(begin('/test/List')), statusOf(begin('/test/List'))];
  const timedOut = once(begin('/test/Write'), 'response');
  await until('the write to begin', () => writes[0]);
  skippedMs = 10_000;
  expect((await timedOut)[0]).toMatchObject({ 'grpc-status': '14' });
  release();
  expect(await Promise.all(lists)).toEqual(['0', '0']);
});

it('the server extends the timeout of a read that waits for its turn, but not the timeout of a concurrent write', async () => {
  const read = statusOf(begin('/test/Delayed'));
  const timedOut = once(begin('/test/Write'), 'response');
  await until('both calls to begin', () => writes.length + delayed.length === 2);
  skippedMs = 10_000;
  expect((await timedOut)[0]).toMatchObject({ 'grpc-status': '14' });
  delayed[0]?.(true);
  expect(await read).toBe('0');
});

it('writes queued behind unanswered writes time out at the same time as those writes', async () => {
  const ended = Array.from({ length: 12 }, () => once(begin('/test/Write'), 'response'));
  expect(await statusOf(begin('/test/Echo'))).toBe('0');
  skippedMs = 10_000;
  for (const [headers] of await Promise.all(ended)) expect(headers).toMatchObject({ 'grpc-status': '14' });
});

it('a queued write does not time out while its queue is moving', async () => {
  const statuses = Array.from({ length: 4 }, () => statusOf(begin('/test/Write')));
  const queued = Array.from({ length: 5 }, () => begin('/test/Write'));
  const last = statusOf(queued[4] as ClientHttp2Stream);
  const timedOut = once(queued[0] as ClientHttp2Stream, 'response');
  expect(await statusOf(begin('/test/Echo'))).toBe('0');
  for (const finish of writes.splice(0)) finish();
  skippedMs = 10_000;
  await Promise.all([...statuses, timedOut]);
  (await until('the last write to begin', () => writes[4]))();
  expect(await last).toBe('0');
});

it('the server resets an unread list when another list is waiting behind it, and counts the drop', async () => {
  await once(begin('/test/List'), 'response');
  expect(await statusOf(begin('/test/List'))).toBe('0');
  expect(apis.service.memoryGuard.output.drops).toBe(1);
});
