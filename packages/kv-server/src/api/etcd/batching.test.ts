import { expect, it, vi } from 'vitest';

import { Semaphore } from '../../admission/semaphore.ts';
import { LARGE_BYTES } from '../../service/write-batch.ts';
import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import type { CallContext, UnaryMethod } from '../grpc/method.ts';
import { kvMethods, range } from './kv.ts';
import { rangeRequest, rangeResponse, type RangeResponse } from './messages.ts';

/** Sets up the KV methods of a store that runs in virtual time and has already opened its session. */
async function setUp() {
  const etcd = virtualEtcd();
  const methods = kvMethods(etcd.store);
  const call = (name: string, draft: object, context: CallContext = ANONYMOUS): Promise<unknown> => {
    const method = methods[name] as UnaryMethod;
    return method.answer(method.request.complete(draft), context, () => undefined);
  };
  const put = (key: string, bytes = 1, lease = 0): Promise<unknown> =>
    call('Put', { key: Buffer.from(key), value: Buffer.alloc(bytes), lease });
  await etcd.done(put('first'));
  return { ...etcd, call, put };
}

it('writes that arrive together share one log entry, but each gets its own revision', async () => {
  const { node, service, put, done } = await setUp();
  const propose = vi.spyOn(node, 'propose');
  const puts: Promise<unknown>[] = [];
  service.togetherUnordered(() => puts.push(put('a'), put('b'), put('c')));
  expect(await done(Promise.all(puts))).toMatchObject(
    [3, 4, 5].map((revision) => ({ header: { revision } })),
  );
  expect(propose).toHaveBeenCalledTimes(1);
});

it('small writes and reads overtake the large writes that arrived with them', async () => {
  const { service, call, put, done } = await setUp();
  const ended: string[] = [];
  const calls: Promise<unknown>[] = [];
  const note = (name: string, promise: Promise<unknown>): void =>
    void calls.push(promise.then(() => ended.push(name)));
  service.togetherUnordered(() => {
    for (let count = 0; count < 6; count++) note('large', put('large', 12 * LARGE_BYTES));
    note('small', put('small'));
    note('read', call('Range', { key: Buffer.from('first') }));
  });
  await done(Promise.all(calls));
  expect(ended).toHaveLength(8);
  expect(ended.at(-1)).toBe('large');
});

it('the fast path for reading one key gives exactly the same answer as a general range', async () => {
  const { store, call, put, done } = await setUp();
  const leases = [7, Number.MAX_SAFE_INTEGER];
  for (const lease of leases) {
    const grant = { do: 'grant', lease, ttlMs: 60_000 } as const;
    await done(store.transact({ if: [], then: [grant], else: [] }, ANONYMOUS));
    await done(put(`leased ${lease}`, 1, lease));
  }
  await done(put('empty', 0));
  await done(put('deleted'));
  await done(call('DeleteRange', { key: Buffer.from('deleted') }));
  for (const key of ['first', 'empty', 'deleted', 'missing', ...leases.map((lease) => `leased ${lease}`)])
    for (const more of [{}, { limit: 1 }, { serializable: true }, { sort_order: 2, sort_target: 4 }]) {
      const draft = { key: Buffer.from(key), ...more };
      const general = await done(range(store, rangeRequest.complete(draft), ANONYMOUS));
      const plain = (await done(call('Range', draft))) as RangeResponse;
      expect(rangeResponse.complete(plain)).toEqual(rangeResponse.complete(general));
    }
});

it('the server reads a single key only when the client can accept the answer', async () => {
  const { call, respond, done } = await setUp();
  let hasCapacity = false;
  const backpressure = new Semaphore(() => hasCapacity);
  const onAnswer = vi.fn();
  const read = call(
    'Range',
    { key: Buffer.from('first') },
    { ...ANONYMOUS, whenWritable: backpressure.take },
  ).then(onAnswer);
  await respond();
  expect(onAnswer).not.toHaveBeenCalled();
  hasCapacity = true;
  backpressure.release();
  await done(read);
  expect(onAnswer).toHaveBeenCalledWith(expect.objectContaining({ count: 1 }));
});
