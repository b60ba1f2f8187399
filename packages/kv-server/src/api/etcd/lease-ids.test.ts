import { describe, expect, it } from 'vitest';

import { decodeLeaseId, encodeLeaseId, isLeaseId, mayBeLong, numberOfLease } from './lease-ids.ts';

describe('etcd lease ids', () => {
  it('are used unchanged if they are valid lease numbers of the store', () => {
    for (const id of [1, 7_587_862_094, Number.MAX_SAFE_INTEGER]) expect(numberOfLease(id)).toBe(id);
  });

  it('of 63 bits map to the same lease numbers as in earlier releases', () => {
    expect([2n ** 53n, 7_587_875_555_127_001_862n, 2n ** 63n - 1n].map(numberOfLease)).toMatchInlineSnapshot(`
      [
        5249942598493592,
        7618966351428393,
        6094054738073181,
      ]
    `);
  });

  it('that are consecutive do not collide', () => {
    const first = 7_587_875_555_127_001_862n;
    const numbers = Array.from({ length: 20_000 }, (_, more) => numberOfLease(first + BigInt(more)));
    expect(new Set(numbers).size).toBe(numbers.length);
    expect(numbers.every((number) => Number.isSafeInteger(number) && mayBeLong(number))).toBe(true);
  });

  it.each([0, -(2n ** 63n) - 1n, 2n ** 63n])('may not be %s', (id) => {
    expect(isLeaseId(id)).toBe(false);
  });

  it.each([2n ** 63n - 1n, -(2n ** 63n), -5])('can be decoded from their alias: %s', (id) => {
    expect(isLeaseId(id)).toBe(true);
    expect(decodeLeaseId(numberOfLease(id), encodeLeaseId(id))).toBe(BigInt(id));
  });

  it.each([null, Uint8Array.of(1), new Uint8Array(64), encodeLeaseId(5n), encodeLeaseId(2n ** 60n)])(
    "fall back to the lease's number if the alias does not hash to that number",
    (alias) => expect(decodeLeaseId(2 ** 52, alias)).toBe(2 ** 52),
  );
});
