import { describe, expect, it } from 'vitest';

import { World } from '../testing/world.test.support.ts';
import { FollowedStore } from './followed-store.test.support.ts';
import { PLAIN } from './scripted-backend.test.support.ts';
import { Watch } from './watch.ts';

describe('a watch with the option initial', () => {
  it('delivers the existing keys first, and then each later change', async () => {
    const store = new FollowedStore();
    store.write({ put: 'a', value: '1' }, { put: 'b', value: '1' });
    store.model.pageKeys = 1;
    let reads = 0;
    store.onQuery = () => void (++reads === 2 && store.write({ put: 'b', value: '2' }));
    const watch = await new Watch(store.backend, PLAIN, { initial: true }).ready();
    let isSynced = false;
    void watch.synced().then(() => (isSynced = true));
    const readOne = async (): Promise<unknown[]> => {
      for await (const { key, text, initial } of watch) return [key, text, initial, watch.revision];
      return [];
    };
    const takeOne = async (): Promise<unknown[]> => {
      const reading = readOne();
      await store.deliver();
      return [...(await reading), isSynced];
    };
    expect([await takeOne(), await takeOne(), await takeOne()]).toEqual([
      ['a', '1', true, 0, false],
      ['b', '1', true, 1, true],
      ['b', '2', undefined, 2, true],
    ]);
  });

  it('reports the end of the initial keys even if the range is empty', async () => {
    const store = new FollowedStore();
    store.write({ put: 'other', value: '' });
    const options = { prefix: 'f/', initial: true };
    const { value } = await new Watch(store.backend, PLAIN, options).revisions().next();
    expect(value).toEqual({ revision: 1, events: [], initial: true });
    const watch = new Watch(store.backend, PLAIN, options);
    void watch[Symbol.asyncIterator]().next();
    await expect(store.clock.until(watch.synced())).resolves.toBe(watch);
  });

  it('does not become synced unless it is iterated, and refuses the option since', async () => {
    const { backend, clock } = new FollowedStore();
    const watch = new Watch(backend, PLAIN, { initial: true });
    await expect(clock.until(watch.synced())).rejects.toMatchObject({ code: 'timeout' });
    expect(() => new Watch(backend, PLAIN, { initial: true, since: 3 })).toThrow('either');
  });
});

it.each([
  ['the client', {}, {}, 700],
  ['the watch', { timeoutMs: 300 }, {}, 300],
  ['the call', { timeoutMs: 300 }, { timeoutMs: 900 }, 900],
])("a watch's ready() uses the timeout of %s", async (_, ofWatch, ofCall, expectedMs) => {
  const world = new World(0);
  await using client = world.client({ endpoints: 'n1:1', timeoutMs: 700 });
  expect(await world.failure(client.watch(ofWatch).ready(ofCall))).toMatchObject({ code: 'unavailable' });
  expect(world.clock.monotonicNow()).toBe(expectedMs);
});
