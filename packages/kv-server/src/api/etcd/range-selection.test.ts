import { expect, it, onTestFinished, vi } from 'vitest';

import { Semaphore } from '../../admission/semaphore.ts';
import { RecordPage } from '../../machine/keys/record-page.ts';
import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import { CallGate, CallQueues } from '../grpc/call-gate.ts';
import { LazyList } from '../grpc/lazy-list.ts';
import type { Draft } from '../grpc/message-type.ts';
import { deleteRange, range, txn } from './kv.ts';
import { deleteRequest, rangeRequest, SORT, TARGETS, txnRequest, type KeyValue } from './messages.ts';

type Options = Draft<typeof rangeRequest.fields>;

const MIB = 1_048_576;
const KEYS = 11_000;
const all = { key: Buffer.from('k'), range_end: Buffer.from('l') };
const byChange = { ...all, sort_order: SORT.descend, sort_target: TARGETS.indexOf('MOD') };
const nameOf = ({ key }: KeyValue): string => Buffer.from(key ?? []).toString();

/** A store whose keys were written in a scrambled order, some of them twice. */
async function setUp(usableBytes?: number) {
  const etcd = virtualEtcd(usableBytes);
  const settle = async <Result>(promise: Promise<Result>): Promise<Result> => {
    const state = { isSettled: false };
    const settled = promise.finally(() => (state.isSettled = true));
    settled.catch(() => undefined);
    for (let round = 0; round < 1_000 && !state.isSettled; round++) await etcd.respond();
    expect(state.isSettled).toBe(true);
    return await settled;
  };
  await settle(
    txn(etcd.store, txnRequest.complete({ success: [{ request_put: { key: Buffer.of(1) } }] }), ANONYMOUS),
  );
  for (let at = 0; at < KEYS * 1.3; at++)
    etcd.store.machine.store.write(Buffer.from(`k${(at * 7_919) % KEYS}`), Buffer.of(at % 5), 0);
  const list = (options: Options, gate?: CallGate) =>
    range(etcd.store, rangeRequest.complete({ ...all, ...options }), { ...ANONYMOUS, gate });
  const lists = (count: number, gate: CallGate, writes: boolean) => {
    const put = writes ? [{ request_put: { key: Buffer.of(2) } }] : [];
    const success = [...put, ...Array.from({ length: count }, () => ({ request_range: all }))];
    return txn(etcd.store, txnRequest.complete({ success }), { ...ANONYMOUS, gate });
  };
  return { ...etcd, settle, list, lists, memory: etcd.service.memoryGuard.lists };
}

const newGate = (): CallGate => new CallGate(new CallQueues(undefined, () => 0));

it('a range of many pages is filtered, sorted and limited as if all its keys were sorted at once', async () => {
  const { list, settle } = await setUp();
  const keys = (await settle(list({}))).kvs?.slice() ?? [];
  const fields = {
    KEY: (_: KeyValue, at: number) => at,
    VERSION: (kv: KeyValue) => Number(kv.version),
    CREATE: (kv: KeyValue) => Number(kv.create_revision),
    MOD: (kv: KeyValue) => Number(kv.mod_revision),
    VALUE: (kv: KeyValue) => kv.value?.[0] ?? 0,
  };
  for (const [sort_target, target] of TARGETS.entries())
    for (const [sort_order, limit, min_mod_revision] of [
      [SORT.descend, 1, 0],
      [SORT.ascend, 3_000, 0],
      [SORT.descend, 0, 9_000],
      [SORT.ascend, 10, 14_295],
    ] as const) {
      const sign = sort_order === SORT.descend ? -1 : 1;
      const wanted = keys
        .map((kv, at) => ({ kv, rank: sign * fields[target](kv, at) }))
        .filter(({ kv }) => Number(kv.mod_revision) >= min_mod_revision)
        .sort((a, b) => a.rank - b.rank)
        .map(({ kv }) => nameOf(kv));
      const { kvs, ...rest } = await settle(list({ sort_target, sort_order, limit, min_mod_revision }));
      expect(kvs?.slice().map(nameOf).join()).toBe(wanted.slice(0, limit || KEYS).join());
      expect(rest).toMatchObject({ count: KEYS, more: limit > 0 && wanted.length > limit });
    }
});

it.each([
  ['sorted', { ...byChange, limit: 2 }],
  ['filtered', { min_mod_revision: 14_301 }],
])('a %s range builds only the keys of its answer, and keeps memory only for them', async (_, options) => {
  const { list, settle, memory } = await setUp();
  const itemAt = vi.spyOn(RecordPage.prototype, 'itemAt');
  onTestFinished(() => itemAt.mockRestore());
  const { kvs } = await settle(list(options, newGate()));
  expect(kvs?.slice()).toHaveLength(2);
  expect(itemAt).toHaveBeenCalledTimes(2);
  expect(memory.heldBytes).toBeLessThan(3_000);
});

it.each([false, true])(
  'calls take turns while the memory for lists is spent (writing: %s)',
  async (writes) => {
    const { store, list, lists, settle, respond, memory } = await setUp(16 * MIB);
    const gates = Array.from({ length: 5 }, newGate);
    const answered: CallGate[] = [];
    for (const gate of gates) void lists(14, gate, writes).then(() => answered.push(gate));
    for (let sent = 0; sent < gates.length; sent++) {
      await vi.waitUntil(() => respond().then(() => answered.length > sent), {
        interval: 1,
        timeout: 30_000,
      });
      if (sent === 0) {
        for (let round = 0; round < 20; round++) await respond();
        expect(answered.length).toBeLessThanOrEqual(2);
        expect(gates.filter(({ isWaiting }) => isWaiting)).toHaveLength(gates.length - answered.length);
        expect(answered[0]?.delaysOthers).toBe(true);
        if (!writes) expect(store.machine.store.heldFrom).toBe(Infinity);
        // A small list overtakes the waiting calls.
        if (!writes) expect((await settle(list({ ...byChange, limit: 5 }))).kvs).toHaveLength(5);
      }
      answered[sent]?.close();
    }
    expect([memory.heldBytes, memory.sendingBytes, memory.smallBytes, memory.turns.taken]).toEqual([
      0, 0, 0, 0,
    ]);
  },
);

it.each([
  [false, /^this server has too little memory/],
  [true, /^the transaction was carried out, but this server has too little memory/],
])('a transaction whose lists can never fit is refused for good (writing: %s)', async (writes, message) => {
  const { lists, settle, memory } = await setUp(16 * MIB);
  const error: unknown = await settle(lists(30, newGate(), writes)).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({
    code: 'resourceExhausted',
    message: expect.stringMatching(message) as string,
  });
  expect([memory.heldBytes, memory.turns.taken]).toEqual([0, 0]);
});

it('a long answer that fits into one page keeps references instead of decoded keys', async () => {
  const { store, list, settle } = await setUp();
  expect((await settle(list({ limit: 5_000 }))).kvs).toBeInstanceOf(LazyList);
  const request = deleteRequest.complete({ ...all, range_end: Buffer.from('k7'), prev_kv: true });
  const { prev_kvs, deleted } = await settle(deleteRange(store, request, ANONYMOUS));
  expect(prev_kvs).toBeInstanceOf(LazyList);
  expect([prev_kvs?.length, prev_kvs?.slice(0, 2).map(nameOf)]).toEqual([deleted, ['k0', 'k1']]);
});

it('a call does not wait for its own client during its turn, which would delay all other calls', async () => {
  const { store, respond, settle, memory } = await setUp(16 * MIB);
  memory.turns.tryTake(1);
  memory.smallBytes = Infinity;
  const client = new Semaphore(() => memory.turns.waiting + memory.turns.resumed === 0);
  const answer = range(store, rangeRequest.complete(all), { ...ANONYMOUS, whenWritable: client.take });
  await vi.waitUntil(() => respond().then(() => memory.turns.waiting > 0), { interval: 1, timeout: 30_000 });
  memory.turns.release(1);
  expect((await settle(answer)).count).toBe(KEYS);
});
