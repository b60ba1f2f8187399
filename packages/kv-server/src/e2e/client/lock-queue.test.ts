import type { Client, ClientOptions, Keyspace } from '@seaworthy/client';
import { createClient } from '@seaworthy/client';
import { NATIVE_PROTOCOL } from '@seaworthy/client/wire';
import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { z } from 'zod';

import { startTestCluster, type TestCluster } from '../../test-cluster/index.ts';

const LONG = { ttlMs: 600_000 };

let cluster: TestCluster;
let client: Client;
let kv: Keyspace;
let tests = 0;
let received = 0;

const countingSocket: ClientOptions['connectSocket'] = (url, handlers) => {
  const socket = new WebSocket(url, [NATIVE_PROTOCOL]);
  socket.on('message', (data: Buffer) => {
    received += data.length;
    handlers.onMessage(new Uint8Array(data));
  });
  socket.on('error', (error) => handlers.onClose(error));
  const close = (): void => socket.terminate();
  return { send: (frame, onSent) => socket.send(frame, () => onSent()), close, destroy: close };
};

beforeAll(async () => void (cluster = await startTestCluster()));
beforeEach(() => {
  const patience = { timeoutMs: 60_000, attemptTimeoutMs: 60_000 };
  client = createClient({ endpoints: cluster.endpoints, connectSocket: countingSocket, ...patience });
  kv = client.scope(`${tests++}/`);
  return () => client.close();
});
afterAll(() => cluster.close());

const untilKeys = (count: number): Promise<unknown> =>
  until(`${count} keys`, async () => (await kv.count()) === count);
const acquire = (permits: number) =>
  permits === 1 ? kv.lock('q', LONG) : kv.semaphore('q', { permits }).acquire(LONG);

it.each([1, 3])(
  'the number of bytes that a waiter reads does not grow with the queue (permits: %d)',
  async (permits) => {
    const bytesEach = async (length: number): Promise<number> => {
      const before = received;
      const pass = async (): Promise<void> => {
        const lock = await acquire(permits);
        await kv.holderOf('q');
        await lock.release();
      };
      await Promise.all(Array.from({ length }, pass));
      return (received - before) / length;
    };
    const few = await bytesEach(15);
    expect(await bytesEach(100)).toBeLessThan(2 * few);
  },
);

it.each([1, 3])('waiters are served in order of arrival, not in key order (permits: %d)', async (permits) => {
  const leases = await Promise.all(Array.from({ length: 12 }, () => kv.lease(LONG)));
  const queue: { key: Promise<string> | string; isHolder?: boolean }[] = [];
  await kv.putMany({ 'q/0': '', 'q/data': '' });
  // Other clients join late with old leases. Some use etcd's key format, which sorts after all native keys.
  for (const [at, { id }] of leases.reverse().entries()) {
    const key = `q/${id.toString(16).padStart(at % 3 === 0 ? 0 : 14, '0')}`;
    await kv.put(key, `permits=${permits}`, { lease: id });
    queue.push({ key });
    if (at % 2 === 0) continue;
    const entry = {
      isHolder: false,
      key: acquire(permits).then((lock) => {
        entry.isHolder = true;
        return lock.key;
      }),
    };
    await untilKeys(2 + queue.push(entry));
  }
  while (queue.length > 0) {
    const holders = await Promise.all(queue.slice(0, permits).map(async ({ key }) => await key));
    expect((await kv.holderOf('q'))?.key).toBe(holders[0]);
    expect(queue.slice(permits).filter(({ isHolder }) => isHolder)).toEqual([]);
    const at = queue.length % holders.length;
    queue.splice(at, 1);
    const { revision } = await kv.delete(holders[at] as string);
    if (queue.length === 9) await client.compact(revision);
  }
});

it("a key with a TTL under a lock's prefix is not mistaken for a waiter", async () => {
  await kv.put('q/20240131120000', 'a report', LONG);
  expect(await kv.holderOf('q')).toBeNull();
  expect(await kv.tryLock('q', LONG)).not.toBeNull();
});

it('a typed mirror skips the keys of locks', async () => {
  const typed = kv.scope('q/', { schema: z.number() });
  await kv.lock('q', LONG);
  const mirror = await typed.mirror();
  await kv.lock('q/a', LONG);
  await mirror.waitFor((await typed.put('a', 1)).revision);
  expect([...mirror].map(({ key }) => key)).toEqual(['a']);
});
