import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import { txn } from './kv.ts';
import { SORT, txnRequest } from './messages.ts';

const keyOf = (number: number): Buffer => Buffer.from(String(number).padStart(2, '0'));
const value = Buffer.alloc(150_000);

it('a range with a limit sees the writes before it in its transaction, and reads no keys beyond the limit', async () => {
  const { store, respond } = virtualEtcd();
  const refer = vi.spyOn(store.machine.store, 'refer');
  const random = new SeededRandom(1);
  const below = (limit: number): number => random.uint32() % limit;
  const model = new Set<number>();
  /** Generates a few puts and deletions on either the even or the odd keys. */
  const writes = (parity: number) =>
    [...new Set([0, 1, 2].map(() => 2 * below(15) + parity))].map((number) => {
      if (below(3) === 0 && model.delete(number))
        return { request_delete_range: { key: keyOf(number), range_end: keyOf(number + 1) } };
      model.add(number);
      return { request_put: { key: keyOf(number), value } };
    });
  for (let round = 0; round < 40; round++) {
    const [from, limit, descends, before] = [below(10), 1 + below(14), below(2) === 0, writes(round % 2)];
    const all = [...model].filter((number) => number >= from).sort((a, b) => (descends ? b - a : a - b));
    const request_range = {
      key: keyOf(from),
      range_end: Buffer.of(0),
      limit,
      sort_order: descends ? SORT.descend : SORT.none,
    };
    const request = txnRequest.complete({
      success: [...before, { request_range }, ...writes(1 - (round % 2))],
    });
    refer.mockClear();
    const answer = txn(store, request, ANONYMOUS);
    for (let ticks = 0; ticks < 3; ticks++) await respond();
    const { kvs, ...rest } = (await answer).responses?.[before.length]?.response_range ?? {};
    expect(kvs?.slice().map(({ key }) => Number(Buffer.from(key ?? []).toString()))).toEqual(
      all.slice(0, limit),
    );
    expect(rest).toMatchObject({ count: all.length, more: all.length > limit });
    expect(refer.mock.calls.length).toBeLessThanOrEqual(limit);
  }
});
