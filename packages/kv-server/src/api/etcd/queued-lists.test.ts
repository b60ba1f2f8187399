import { expect, it } from 'vitest';

import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import { CallGate, CallQueues, MAX_LISTS } from '../grpc/call-gate.ts';
import { longJson } from '../grpc/long-message.ts';
import type { UnaryMethod } from '../grpc/method.ts';
import { kvMethods } from './kv.ts';

const all = { key: Buffer.from('k'), range_end: Buffer.from('l') };

async function setUp() {
  const etcd = virtualEtcd();
  const methods = kvMethods(etcd.store);
  const queues = new CallQueues(undefined, () => 0);
  const call = async (name: string, draft: object, gate?: CallGate): Promise<string> => {
    const { request, response, answer } = methods[name] as UnaryMethod;
    const answered = await answer(
      request.decode(request.encode(draft)),
      { ...ANONYMOUS, gate },
      () => undefined,
    );
    return [...longJson(response, answered as Record<string, unknown>)].join('');
  };
  for (let at = 0; at < 12; at++)
    await etcd.done(call('Put', { key: Buffer.from(`k${at}`), value: Buffer.alloc(100_000, at) }));
  const sendLists = (count: number): CallGate[] =>
    Array.from({ length: count }, () => {
      const gate = new CallGate(queues);
      expect(gate.beginList()).toBeNull();
      gate.beginSending();
      return gate;
    });
  return { ...etcd, queues, call, sendLists };
}

it.each([
  ['Range', all],
  ['Range', { ...all, limit: 11, sort_order: 2 }],
  ['Txn', { success: [{ request_range: all }, { request_range: { key: Buffer.from('missing') } }] }],
])(
  'a multi-page %s call waits for its turn on its connection, but a single-page range does not',
  async (name, draft) => {
    const { queues, call, sendLists, done } = await setUp();
    const expected = await done(call(name, draft));
    const [first] = sendLists(MAX_LISTS);
    const gate = new CallGate(queues);
    const queued = call(name, draft, gate);
    expect((await done(call('Range', { ...all, limit: 3 }, new CallGate(queues)))).length).toBeGreaterThan(
      300_000,
    );
    expect([gate.isWaiting, first?.delaysOthers]).toEqual([true, true]);
    first?.close();
    expect(JSON.parse(await done(queued))).toEqual(JSON.parse(expected));
  },
);

it.each([
  ['Range', all],
  ['Txn', { success: [{ request_range: all }] }],
])(
  'a queued %s call sees the writes made while it waited, without contacting the leader again',
  async (name, draft) => {
    const { node, queues, call, sendLists, done, respond } = await setUp();
    const [first] = sendLists(MAX_LISTS);
    const queued = call(name, draft, new CallGate(queues));
    await respond();
    await done(call('Put', { key: Buffer.from('k99') }));
    node.held = true;
    first?.close();
    expect(await done(Promise.race([queued, respond().then(respond)]))).toContain('"count":"13"');
  },
);

it('a list that is being sent delays no other list while the connection is below its limit of lists', async () => {
  const { queues, sendLists } = await setUp();
  const [sent] = sendLists(1);
  for (let count = 0; count < 2; count++) void new CallGate(queues).beginList();
  expect([queues.lists.waiting, sent?.delaysOthers]).toEqual([1, false]);
});

it('a write does not wait until the long answer of another write has been sent', () => {
  const queues = new CallQueues(undefined, () => 0);
  const long = new CallGate(queues);
  void long.expect(5_000_000);
  long.beginSending();
  expect(new CallGate(queues).expect(5_000)).toBeNull();
});
