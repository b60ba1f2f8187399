import { expect, it, vi } from 'vitest';

import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import { only } from '../shared/store-calls.ts';
import { deleteRange } from './kv.ts';
import { deleteRequest } from './messages.ts';

const KEYS = [...'abcdef'].map((key) => Buffer.from(key));
const RANGE = { key: Buffer.from('a'), end: Buffer.from('z') };

/** Sets up a store whose values are too large in total for one answer. */
async function setUp() {
  const etcd = virtualEtcd();
  const value = Buffer.alloc(1_000_000);
  for (const key of KEYS) await etcd.done(etcd.store.execute({ op: 'put', key, value }, ANONYMOUS));
  return etcd;
}

it('DeleteRange deletes each key only once, even if the previous values are too large for the first attempt', async () => {
  const { store, service, done } = await setUp();
  const deletions = vi.spyOn(store.machine.store, 'deleteFound');
  const request = deleteRequest.complete({ key: RANGE.key, range_end: RANGE.end, prev_kv: true });
  const { prev_kvs } = await done(deleteRange(store, request, ANONYMOUS));
  expect(prev_kvs).toHaveLength(KEYS.length);
  expect(deletions).toHaveBeenCalledTimes(KEYS.length);
  expect(service.refusals.get('transaction_too_large')).toBe(1);
});

it('a transaction that changes a key twice fails with changed_twice, even if its answer is also too large', async () => {
  const { store, done } = await setUp();
  const both = only(
    { do: 'put', key: Buffer.from('g'), value: RANGE.key, lease: 0, previous: false },
    { do: 'delete', range: RANGE, previous: true },
  );
  await expect(done(store.transact(both, ANONYMOUS))).rejects.toMatchObject({ reason: 'changed_twice' });
});
