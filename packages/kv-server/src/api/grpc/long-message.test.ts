import { expect, it } from 'vitest';

import { txnResponse } from '../etcd/messages.ts';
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

it('encodes a long response in steps, to the same bytes', () => {
  expect([isLong(draft), isLong({ header: draft.header })]).toEqual([true, false]);
  const work = encodeLong(txnResponse, draft);
  let [step, steps] = [work.next(), 0];
  for (; step.done !== true; steps++) step = work.next();
  expect(steps).toBeGreaterThan(12);
  expect(Buffer.concat(step.value).equals(txnResponse.encodeFramed(draft))).toBe(true);
});

it('writes it in pieces, as the same JSON', () => {
  const pieces = [...longJson(txnResponse, draft)];
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(1_610_000);
  expect(JSON.parse(pieces.join(''))).toEqual(toJson(txnResponse, draft));
});
