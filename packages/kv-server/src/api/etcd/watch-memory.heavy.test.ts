import { liveBytes, useUpSlab } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import type { Outgoing } from '../grpc/method.ts';
import { WatchFeed } from '../shared/watch-feed.ts';
import { only } from '../shared/store-calls.ts';
import { acquireLock } from './acquire-lock.ts';
import { watchRequest, watchResponse, type WatchResponse } from './messages.ts';
import { WatchStream } from './watch.ts';

const MIB = 1_048_576;
const KEY = Buffer.from('k');

function setUp() {
  const { store, done, respond } = virtualEtcd();
  const ignore = (): void => undefined;
  const watch = async (sendShared: Outgoing<WatchResponse>['sendShared'], request: object = {}) => {
    const stream = new WatchStream(store, { send: ignore, sendShared, end: ignore, fail: ignore }, ANONYMOUS);
    stream.onMessage(
      watchRequest.complete({ create_request: { key: KEY, range_end: Buffer.from('l'), ...request } }),
    );
    await respond();
    return stream;
  };
  const put = (count: number, value: Uint8Array) => {
    const puts = Array.from({ length: count }, (_, at) => {
      return { do: 'put', key: Buffer.from(`k${at}`), value, lease: 0, previous: false } as const;
    });
    return done(store.transact(only(...puts), ANONYMOUS));
  };
  return { watch, put };
}

/** Measures the memory that `watches` open watches add to a store while the store applies `revisions` transactions. */
async function keptBy(watches: number, revisions: number, changes: number, valueBytes: number) {
  const encodings = new WeakSet<object>();
  let encoded = 0;
  const send: Outgoing<WatchResponse>['sendShared'] = (shared, own) => {
    const framed = shared.framed(own.bytes.length);
    if (!encodings.has(framed)) encoded++;
    encodings.add(framed);
    useUpSlab();
  };
  const growthWith = async (count: number): Promise<number> => {
    const { watch, put } = setUp();
    for (let opened = 0; opened < count; opened++) await watch(send);
    const before = await liveBytes();
    for (let made = 0; made < revisions; made++) await put(changes, new Uint8Array(valueBytes));
    const after = await liveBytes();
    // This write keeps the store alive until the measurement is done.
    await put(0, KEY);
    return after - before;
  };
  const unwatched = await growthWith(0);
  return { bytes: (await growthWith(watches)) - unwatched, encoded };
}

it.each([
  { revisions: 6_000, changes: 1, valueBytes: 4 },
  { revisions: 400, changes: 100, valueBytes: 4 },
  { revisions: 400, changes: 1, valueBytes: 40_000 },
])(
  "a watch uses little more memory than the cache's capacity (revisions: $revisions, changes in each: $changes, bytes per value: $valueBytes)",
  async ({ revisions, changes, valueBytes }) => {
    const { bytes, encoded } = await keptBy(1, revisions, changes, valueBytes);
    expect(encoded).toBe(revisions);
    expect(bytes).toBeLessThan(10 * MIB);
  },
);

it('watches share a page of changes that is too large for the cache, and release it afterwards', async () => {
  const { bytes, encoded } = await keptBy(2, 1, 5, MIB - 1_000);
  expect(encoded).toBe(1);
  expect(bytes).toBeLessThan(2 * MIB);
});

it('shared fragments are framed correctly for watch ids of different lengths', async () => {
  const { watch, put } = setUp();
  const messages: Buffer[][] = [];
  for (const watch_id of [1, 1_000_000])
    await watch((shared, own) => messages.push([shared.framed(own.bytes.length), own.bytes]), {
      watch_id,
      fragment: true,
    });
  await put(3, new Uint8Array(400_000));
  const received = messages.map((pieces) => {
    const message = Buffer.concat(pieces);
    expect(message.readUInt32BE(1)).toBe(message.length - 5);
    const { watch_id, fragment, events } = watchResponse.decode(message.subarray(5));
    return [watch_id, fragment, events.length];
  });
  expect(received).toEqual([
    [1, true, 2],
    [1, false, 1],
    [1_000_000, true, 2],
    [1_000_000, false, 1],
  ]);
});

/**
 * Calls `open` `count` times, each time on a fresh slab of the Node.js buffer pool. Returns how many of those slabs
 * stay alive.
 */
async function slabsKeptBy(count: number, open: () => unknown): Promise<number> {
  const slabs: WeakRef<object>[] = [];
  for (let opened = 0; opened < count; opened++) {
    useUpSlab();
    slabs.push(new WeakRef(Buffer.allocUnsafe(8).buffer));
    await open();
  }
  await liveBytes();
  return slabs.filter((slab) => slab.deref() !== undefined).length;
}

it('a client that waits for a lock keeps no slab of the buffer pool alive', async () => {
  const { store, respond } = virtualEtcd();
  const leavers: (() => void)[] = [];
  const request = { name: new Uint8Array([1]), lease: 0, value: new Uint8Array(0) };
  const kept = await slabsKeptBy(40, () => {
    void acquireLock(store, request, ANONYMOUS, (leave) => leavers.push(leave));
    return respond().then(respond);
  });
  expect(kept).toBeLessThan(10);
  expect(store.service.watching).toBe(39);
});

it('the key range of a watch feed keeps no slab of the buffer pool alive', async () => {
  const feeds: WatchFeed[] = [];
  const execute = () => Promise.reject(new Error('the feed is not read'));
  const kept = await slabsKeptBy(40, () => {
    const range = { key: Buffer.from('a'), end: Buffer.from('b') };
    feeds.push(new WatchFeed(execute, { range, previous: false, only: 'all' }));
  });
  expect(kept).toBeLessThan(10);
  expect(feeds).toHaveLength(40);
});
