import { expect, it, vi } from 'vitest';

import { Semaphore } from '../../admission/semaphore.ts';
import { watchRequest, type WatchResponse } from '../../api/etcd/messages.ts';
import { WatchStream } from '../../api/etcd/watch.ts';
import type { Outgoing } from '../../api/grpc/method.ts';
import { admitWatch, WatchFeed } from '../../api/shared/watch-feed.ts';
import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';

/** The budget for the keys of watches is an eighth of this, which is enough for five keys of 64,000 bytes. */
const USABLE_BYTES = 16 * 1_048_576;
const LONG = Buffer.alloc(64_000, 'k');

it("etcd's watches count with the size of their keys until they end", async () => {
  const { store, respond } = virtualEtcd(USABLE_BYTES);
  const send = vi.fn<Outgoing<WatchResponse>['send']>();
  const open = () =>
    new WatchStream(store, { send, sendShared: vi.fn(), end: vi.fn(), fail: vi.fn() }, ANONYMOUS);
  const admitted = async (stream: WatchStream, key: Buffer): Promise<number> => {
    send.mockClear();
    for (let count = 0; count < 20; count++)
      stream.onMessage(watchRequest.complete({ create_request: { key } }));
    await respond();
    await respond();
    return send.mock.calls.filter(([{ created, canceled }]) => created === true && canceled !== true).length;
  };
  const stream = open();
  expect([await admitted(stream, LONG), await admitted(stream, Buffer.from('short'))]).toEqual([5, 20]);
  stream.onMessage(watchRequest.complete({ cancel_request: { watch_id: 1 } }));
  expect(await admitted(stream, LONG)).toBe(1);
  stream.onGone();
  expect(await admitted(open(), LONG)).toBe(5);
});

it('the watches of HTTP and of the line protocol count with the size of their keys until they end', () => {
  const { service } = virtualEtcd(USABLE_BYTES);
  const slots = Semaphore.of(() => 100);
  const request = { range: { key: LONG, end: null }, previous: false, only: 'all' } as const;
  const admit = () => admitWatch(slots, service, new WatchFeed(vi.fn(), request));
  const [leave] = Array.from({ length: 5 }, admit);
  expect(admit).toThrow('too little memory for another watch');
  leave?.();
  admit();
  expect(slots.taken).toBe(5);
});
