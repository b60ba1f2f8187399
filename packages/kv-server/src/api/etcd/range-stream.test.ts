import { describe, expect, it, vi } from 'vitest';

import type { Waiter } from '../../admission/semaphore.ts';
import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import { only } from '../shared/store-calls.ts';
import { rangeRequest, TARGETS, type RangeRequest, type RangeResponse } from './messages.ts';
import { rangeStream } from './range-stream.ts';

describe('RangeStream', () => {
  /** Streams five keys with values of 600 KB each. Each page stays in `waiting` until the client reads it. */
  async function setUpStream(more: Partial<RangeRequest> = {}, keys = 'abcde') {
    const { store, done, respond } = virtualEtcd();
    const put = (key: string, value = Buffer.alloc(600_000)) =>
      done(store.execute({ op: 'put', key: Buffer.from(key), value }, ANONYMOUS));
    for (const key of keys) await put(key);
    const method = rangeStream(store);
    if (method.kind !== 'stream') throw new Error('expected a stream');
    const heard = {
      send: vi.fn<(response: { range_response: RangeResponse }) => void>(),
      sendShared: vi.fn(),
      end: vi.fn(),
      fail: vi.fn(),
    };
    const waiting: Waiter[] = [];
    const request = rangeRequest.complete({ key: Buffer.from('a'), range_end: Buffer.alloc(1), ...more });
    method.open(heard, { ...ANONYMOUS, whenWritable: (run) => void waiting.push(run) }).onMessage(request);
    await respond();
    const read = async (pages: number) => {
      for (let page = 0; page < pages && waiting.length > 0; page++) {
        waiting.shift()?.(true);
        await respond();
      }
      return heard.send.mock.calls.map(
        ([
          {
            range_response: { kvs = [], ...rest },
          },
        ]) => ({
          keys: kvs
            .slice()
            .map(({ key }) => String(Buffer.from(key ?? [])))
            .join(''),
          ...rest,
        }),
      );
    };
    return { store, done, put, heard, read };
  }

  it('reads all pages at one revision, and only as fast as the client receives them', async () => {
    const { put, heard, read } = await setUpStream();
    expect(await read(1)).toEqual([{ keys: 'ab' }]);
    await put('dd');
    expect(await read(9)).toMatchObject([
      { keys: 'ab' },
      { keys: 'cd' },
      { keys: 'e', count: 5, header: { revision: 6 } },
    ]);
    expect(heard.end).toHaveBeenCalledOnce();
  });

  it('counts the keys beyond the limit at the revision of the stream', async () => {
    const { put, read } = await setUpStream({ limit: 3 });
    await read(1);
    await put('f');
    expect(await read(9)).toMatchObject([{ keys: 'ab' }, { keys: 'c', count: 5, more: true }]);
  });

  it.each([
    [0, [{ keys: 'ba' }, { keys: 'cd' }, { keys: 'e', count: 5, more: false }]],
    [1, [{ keys: 'b', count: 5, more: true }]],
    [5, [{ keys: 'ba' }, { keys: 'cd' }, { keys: 'e', count: 5, more: false }]],
  ])('sorts each page by a target without an order, with the limit %i', async (limit, pages) => {
    const { read } = await setUpStream({ limit, sort_target: TARGETS.indexOf('MOD') }, 'bacde');
    expect(await read(9)).toMatchObject(pages);
  });

  it('fails if its revision is compacted meanwhile', async () => {
    const { store, done, put, heard, read } = await setUpStream();
    await read(1);
    await put('c');
    await done(store.transact(only({ do: 'compact', revision: 6 }), ANONYMOUS));
    expect(await read(9)).toHaveLength(1);
    expect(heard.fail.mock.calls).toMatchObject([[{ code: 'outOfRange' }]]);
  });

  it.each([{ sort_order: 2 }, { sort_order: 1, sort_target: 3 }, { min_mod_revision: 3 }])(
    'refuses %o as unimplemented, so that the client falls back to Range',
    async (more) => {
      await expect(setUpStream(more)).rejects.toMatchObject({ code: 'unimplemented' });
    },
  );
});
