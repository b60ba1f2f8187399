import { expect, it, vi } from 'vitest';

import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import { CallGate, CallQueues } from '../grpc/call-gate.ts';
import type { CallContext, UnaryMethod } from '../grpc/method.ts';
import { kvMethods } from './kv.ts';

const VALUE_BYTES = 500_000;
const key = Buffer.from('large');
const get = { key };
const WRITES: readonly (readonly [string, string, object])[] = [
  ['a put with prev_kv', 'Put', { key, value: Buffer.alloc(1), prev_kv: true }],
  ['a put that keeps the value', 'Put', { key, ignore_value: true }],
  ['a deletion with prev_kv', 'DeleteRange', { key, range_end: Buffer.of(0), prev_kv: true }],
  ['a transaction that reads', 'Txn', { success: [{ request_put: get }], failure: [{ request_range: get }] }],
];

async function setUp() {
  const etcd = virtualEtcd();
  const methods = kvMethods(etcd.store);
  const call = (name: string, draft: object, context: CallContext = ANONYMOUS): Promise<unknown> => {
    const { request, answer } = methods[name] as UnaryMethod;
    return answer(request.decode(request.encode(draft)), context, () => undefined);
  };
  await etcd.done(call('Put', { key, value: Buffer.alloc(VALUE_BYTES) }));
  return { ...etcd, call };
}

it.each(WRITES)(
  'many concurrent instances of %s enter the log only a few at a time, because each replica copies the value',
  async (_, name, draft) => {
    const { node, service, call, respond } = await setUp();
    const propose = vi.spyOn(node, 'propose').mockImplementation(() => undefined);
    service.togetherUnordered(() => {
      for (let count = 0; count < 500; count++) void call(name, draft);
    });
    await respond();
    expect(propose.mock.calls.length).toBeGreaterThan(0);
    expect(propose.mock.calls.length).toBeLessThan(25);
    for (const [entry] of propose.mock.calls) expect(entry.length).toBeLessThan(400);
  },
);

it.each(WRITES)(
  '%s waits until its connection has capacity, without keeping old revisions alive',
  async (_, name, draft) => {
    const { store, call, respond, done } = await setUp();
    let unsentBytes = Infinity;
    const queues = new CallQueues(undefined, () => unsentBytes);
    const gate = new CallGate(queues);
    const answered = call(name, draft, { ...ANONYMOUS, gate });
    await respond();
    expect([store.machine.revision, store.machine.store.heldFrom, gate.isWaiting]).toEqual([
      1,
      Infinity,
      true,
    ]);
    unsentBytes = 0;
    queues.writes.release();
    await done(answered);
    expect(queues.writes.taken).toBeGreaterThanOrEqual(VALUE_BYTES);
    gate.close();
    expect([store.machine.revision, queues.writes.taken, gate.isWaiting]).toEqual([2, 0, false]);
  },
);

it('while memory is short, the server refuses a write that would return a stored value', async () => {
  const { clock, store, service, call, respond, done } = await setUp();
  vi.spyOn(service.memoryGuard, 'admitsCopies').mockImplementation((bytes) => bytes === 0);
  const refused = call('Put', { key, prev_kv: true }).catch((error: unknown) => error);
  for (let attempt = 0; attempt < 5; attempt++) {
    await respond();
    clock.advance(25);
  }
  expect(await refused).toMatchObject({ message: 'etcdserver: too many requests' });
  expect(await done(call('DeleteRange', { key }))).toMatchObject({ deleted: 1 });
  expect(store.machine.revision).toBe(2);
});
