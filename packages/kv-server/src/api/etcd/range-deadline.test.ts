import { expect, it, vi } from 'vitest';

import { Semaphore } from '../../admission/semaphore.ts';
import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import { pastDeadline } from '../grpc/method.ts';
import { range } from './kv.ts';
import { rangeRequest } from './messages.ts';

const REQUEST = rangeRequest.complete({ key: Buffer.from('a'), range_end: Buffer.from('z') });

it('the server runs a waiting range only if its deadline has not passed', async () => {
  const { store, respond, done } = virtualEtcd();
  const query = vi.spyOn(store.machine, 'query');
  let hasWaited = false;
  const backpressure = new Semaphore(() => hasWaited);
  const call = { ...ANONYMOUS, whenWritable: backpressure.take };
  const late = range(store, REQUEST, { ...call, isCancelled: () => hasWaited });
  const answers = Promise.allSettled([late, range(store, REQUEST, call)]);
  await respond();
  hasWaited = true;
  backpressure.release();
  await respond();
  expect(query).toHaveBeenCalledOnce();
  expect(await done(answers)).toMatchObject([
    { reason: { code: 'deadlineExceeded' } },
    { value: { count: 0 } },
  ]);
});

it('the server runs a read for work that must finish, even after the connection has closed', async () => {
  const { store, done } = virtualEtcd();
  const backpressure = new Semaphore(() => true);
  backpressure.close();
  const call = pastDeadline({ ...ANONYMOUS, whenWritable: backpressure.take, isCancelled: () => true });
  expect(await done(range(store, REQUEST, call))).toMatchObject({ count: 0 });
});
