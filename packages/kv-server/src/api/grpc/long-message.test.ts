import { expect, it } from 'vitest';

import { rangeResponse, txnResponse } from '../etcd/messages.ts';
import { LazyList } from './lazy-list.ts';
import { encodeLong, isLong, longJson } from './long-message.ts';
import { toJson } from './message-json.ts';

const kvs = Array.from({ length: 12_000 }, (_, version) => {
  return {
    key: Buffer.from(`${version}`),
    version,
    value: Buffer.alloc(version % 6_000 === 0 ? 1_200_000 : 9),
  };
});
const range = { response_range: { kvs, count: 12_000 } };
const draft = {
  header: { revision: 7 },
  responses: [{ response_put: {} }, range, { response_txn: { responses: [range] } }, { response_put: {} }],
};

it('encoding a long response in steps gives the same bytes as encoding it at once', () => {
  expect([isLong(draft), isLong({ header: draft.header })]).toEqual([true, false]);
  const work = encodeLong(txnResponse, draft);
  let [step, steps] = [work.next(), 0];
  for (; step.done !== true; steps++) step = work.next();
  expect(steps).toBeGreaterThan(12);
  expect(
    Buffer.concat(step.value.map(({ encode }) => encode())).equals(txnResponse.encodeFramed(draft)),
  ).toBe(true);
});

it('writing a long response as JSON in pieces gives the same JSON as writing it at once', () => {
  const pieces = [...longJson(txnResponse, draft)];
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(1_610_000);
  expect(JSON.parse(pieces.join(''))).toEqual(JSON.parse(toJson(txnResponse, draft)));
});

it('a lazy list is encoded like an array, with numbers of any size', () => {
  const leases = [0, 127, 128, -1, 2n ** 62n, Number.MAX_SAFE_INTEGER];
  const lazy = new LazyList(kvs.length, (at) => ({ ...kvs[at], lease: leases[at % leases.length] }));
  const work = encodeLong(rangeResponse, { kvs: lazy, more: true });
  let step = work.next();
  while (step.done !== true) step = work.next();
  const whole = { kvs: lazy.slice(), more: true };
  expect(
    Buffer.concat(step.value.map(({ encode }) => encode())).equals(rangeResponse.encodeFramed(whole)),
  ).toBe(true);
  expect(JSON.parse([...longJson(rangeResponse, { ...whole, kvs: lazy })].join(''))).toEqual(
    JSON.parse(toJson(rangeResponse, whole)),
  );
});
