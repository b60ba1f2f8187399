import { once } from 'node:events';

import { decodeChanges, encodeCommand, encodeWatch, type Reply } from '@seaworthy/client/wire';
import { VirtualClock } from '@seaworthy/core/testing';
import { afterEach, describe, expect, it, vi } from 'vitest';

import type { Waiter } from '../../admission/semaphore.ts';
import { watchRequest, type WatchResponse } from '../../api/etcd/messages.ts';
import { WatchStream } from '../../api/etcd/watch.ts';
import type { Outgoing } from '../../api/grpc/method.ts';
import { apiErrorOf } from '../../api/shared/api-error.ts';
import { only, type Execute } from '../../api/shared/store-calls.ts';
import { WatchFeed } from '../../api/shared/watch-feed.ts';
import type { KeyValueStore } from '../../machine/keys/key-value-store.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { closeApis, openApis, Peer } from '../../testing/apis.ts';
import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import { MAX_HOLD_MS } from './history-holds.ts';
import { Watches } from './watches.ts';

const KEY = Buffer.from('k');
const VALUE = Buffer.alloc(100_000);
const ALL = { range: { key: KEY, end: null }, previous: false, only: 'all' } as const;

/** Compacts the whole history, and frees all that may be freed. */
function compactAll(store: KeyValueStore): void {
  store.forgetBefore(store.revision);
  while (store.reclaim(256));
}

/** The revisions of an answer's changes, or its error. */
function heardIn(reply: Reply): (number | string)[] {
  if (!reply.ok) return [reply.refusal.code];
  return [...decodeChanges(reply.answer.result ?? new Uint8Array(0))].map(({ item }) => item.modRevision);
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1);

describe('a watch that waits for its client', () => {
  function setUp(heldBytes: number) {
    const clock = new VirtualClock();
    const machine = new KvStateMachine([1, 2], { spareBytes: 0 });
    const { store } = machine;
    store.keepHistory();
    const watches = new Watches(clock, machine, undefined, () => heldBytes);
    const write = (count: number): void => {
      for (let at = 0; at < count; at++) store.write(KEY, VALUE, 0);
      machine.onChange();
    };
    const watch = (since: number) => {
      const heard: (number | string)[] = [];
      const turns: Waiter[] = [];
      const { end, setPaused } = watches.watch(
        { ...ALL, since, waitMs: 30_000, stays: true },
        (reply) => heard.push(...heardIn(reply)),
        (turn) => void turns.push(turn),
      );
      const readAll = (): typeof heard => {
        for (clock.runDeferred(); turns.length > 0; clock.runDeferred()) turns.shift()?.(true);
        return heard;
      };
      return { end, setPaused, readAll };
    };
    write(20);
    return { clock, store, write, watch };
  }

  it('still receives the changes that are compacted while it waits', () => {
    const { clock, store, watch } = setUp(10_000_000);
    const accepted = watch(1);
    compactAll(store);
    clock.advance(MAX_HOLD_MS / 2);
    compactAll(store);
    expect(watch(1).readAll()).toEqual(['compacted']);
    expect(accepted.readAll()).toEqual(upTo(20));
    compactAll(store);
    expect(store.journal.passedCost).toBe(0);
  });

  it('loses its history at the memory limit before a watch that is less far behind', () => {
    const { store, write, watch } = setUp(3_000_000);
    const [far, near] = [watch(1), watch(20)];
    for (let round = 0; round < 20; round++) {
      write(1);
      compactAll(store);
      expect(store.journal.passedCost).toBeLessThanOrEqual(3_000_000);
    }
    expect([far.readAll(), near.readAll()]).toEqual([['compacted'], upTo(40).slice(19)]);
  });

  it('stops holding history once it has read nothing for a minute', () => {
    const { clock, store, watch } = setUp(10_000_000);
    const stalled = watch(1);
    compactAll(store);
    clock.advance(MAX_HOLD_MS + 1_000);
    compactAll(store);
    expect([store.journal.passedCost, stalled.readAll()]).toEqual([0, ['compacted']]);
  });

  it('gets nothing while it is paused, and holds its history for as long as the pause is renewed', () => {
    const { clock, store, watch } = setUp(10_000_000);
    const paused = watch(1);
    for (let round = 0; round < 4; round++) {
      paused.setPaused?.(true);
      expect(paused.readAll()).toEqual([]);
      compactAll(store);
      clock.advance(MAX_HOLD_MS / 2);
    }
    paused.setPaused?.(false);
    expect(paused.readAll()).toEqual(upTo(20));
  });

  it('holds no history after it has ended', () => {
    const { store, watch } = setUp(10_000_000);
    watch(1).end();
    compactAll(store);
    expect(store.journal.passedCost).toBe(0);
  });

  it('ends as compacted if the store skips revisions', () => {
    const { store, watch } = setUp(10_000_000);
    const accepted = watch(1);
    store.skipTo(1_000);
    expect(accepted.readAll()).toEqual(['compacted']);
  });
});

describe('through the APIs', () => {
  async function setUp(value: Uint8Array) {
    const etcd = virtualEtcd();
    const put = only({ do: 'put', key: KEY, value, lease: 0, previous: false });
    for (let count = 0; count < 20; count++) await etcd.done(etcd.store.transact(put, ANONYMOUS));
    return { ...etcd, keys: etcd.store.machine.store };
  }

  it("a compaction cancels none of etcd's watches that are resuming", async () => {
    const { store, keys, respond } = await setUp(KEY);
    const send = vi.fn<Outgoing<WatchResponse>['send']>();
    const sendShared = vi.fn();
    const stream = new WatchStream(store, { send, sendShared, end: vi.fn(), fail: vi.fn() }, ANONYMOUS);
    for (let count = 0; count < 2_000; count++)
      stream.onMessage(watchRequest.complete({ create_request: { key: KEY, start_revision: 2 } }));
    compactAll(keys);
    await vi.waitFor(async () => {
      await respond();
      expect(send.mock.calls.filter(([{ created }]) => created)).toHaveLength(2_000);
    }, 30_000);
    expect(send.mock.calls.filter(([{ canceled }]) => canceled)).toHaveLength(0);
    expect(sendShared).toHaveBeenCalledTimes(2_000);
    compactAll(keys);
    expect(keys.journal.passedCost).toBe(0);
  });

  it('a native watch still receives changes that are compacted while its connection is congested', async () => {
    const { service, keys, clock } = await setUp(VALUE);
    const heard: (number | string)[] = [];
    const turns: Waiter[] = [];
    const body = encodeWatch({ ...ALL, since: 1, waitMs: 30_000, stays: true });
    service.openWatch(encodeCommand({ op: 'watch', body }), (reply) => heard.push(...heardIn(reply)), {
      caller: 'trusted',
      whenWritable: (turn) => void turns.push(turn),
    });
    for (; turns.length > 0; clock.runDeferred()) {
      compactAll(keys);
      turns.shift()?.(true);
    }
    expect(heard).toEqual(upTo(20));
  });

  afterEach(closeApis);

  it('server-sent events continue after a compaction that happens while they catch up', async () => {
    const apis = await openApis();
    const put = (): Promise<Reply> =>
      new Promise((resolve) =>
        apis.service.execute(
          encodeCommand({ op: 'put', key: KEY, value: Buffer.alloc(100_000, 'v') }),
          resolve,
          { caller: 'trusted' },
        ),
      );
    for (let count = 0; count < 100; count++) await put();
    const peer = new Peer(apis).begin('GET', '/v1/watch?key=k&since=10');
    await once(peer.socket, 'data');
    compactAll(apis.machine.store);
    await peer.until('the last event', ({ text }) => /id: 100\n|compacted/.test(text));
    expect(/.*compacted.*/.exec(peer.text.slice(-1_000))?.[0]).toBeUndefined();
  });

  it('a feed keeps compacted changes available between its polls, until it is closed', async () => {
    const { service, keys, done } = await setUp(VALUE);
    const execute: Execute = (operation, cursor) =>
      new Promise((resolve, reject) =>
        service.execute(
          encodeCommand(operation),
          (reply) => (reply.ok ? resolve(reply.answer) : reject(apiErrorOf(reply.refusal))),
          { caller: 'trusted', cursor },
        ),
      );
    const feed = new WatchFeed(execute, ALL, 1);
    const { through } = await done(feed.begin());
    compactAll(keys);
    await expect(done(new WatchFeed(execute, ALL, through + 1).begin())).rejects.toMatchObject({
      code: 'compacted',
    });
    expect(await done(feed.read())).toMatchObject({ since: through + 1, through: 2 * through });
    feed.close();
    compactAll(keys);
    expect(keys.journal.passedCost).toBe(0);
  });
});
