import { encodeCommand } from '@seaworthy/client/wire';
import { liveBytes } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import { apiErrorOf } from './api-error.ts';
import { executeLarge, only, readPage, type Execute } from './store-calls.ts';
import { WatchFeed } from './watch-feed.ts';

const [KEYS, PAGES] = [10_000, 10];
const range = { key: Buffer.from('k'), end: Buffer.from('l') };
const all = { range, limit: 0, revision: 0, reverse: false };

it.each<[string, (execute: Execute) => Promise<unknown>]>([
  ['list', (execute) => readPage(execute, { ...all, keysOnly: false, serializable: true })],
  ['watch', (execute) => new WatchFeed(execute, { range, previous: false, only: 'all' }, 1).begin()],
  [
    'transaction',
    (execute) =>
      executeLarge(execute, 'txn', only({ do: 'get', ...all, want: 'values' }), () => Promise.resolve()),
  ],
])('the short keys of a %s take little more than their bytes while they wait to be sent', async (_, read) => {
  const { service, store, done } = virtualEtcd();
  for (let first = 0; first < KEYS; first += 1_000) {
    const put = (_: unknown, at: number) =>
      ({
        do: 'put',
        key: Buffer.from(`k${first + at}`),
        value: Buffer.of(1),
        lease: 0,
        previous: false,
      }) as const;
    await done(store.transact(only(...Array.from({ length: 1_000 }, put)), ANONYMOUS));
  }
  const execute: Execute = (operation, cursor) =>
    new Promise((resolve, reject) =>
      service.execute(
        encodeCommand(operation),
        (reply) => (reply.ok ? resolve(reply.answer) : reject(apiErrorOf(reply.refusal))),
        { caller: 'trusted', cursor },
      ),
    );
  const pages = [await done(read(execute))];
  const before = await liveBytes();
  while (pages.length <= PAGES) pages.push(await done(read(execute)));
  const bytesPerKey = ((await liveBytes()) - before) / ((pages.length - 1) * KEYS);
  // A decoded key takes about 300 bytes.
  expect(bytesPerKey).toBeLessThan(100);
});
