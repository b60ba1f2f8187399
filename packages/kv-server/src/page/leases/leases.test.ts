import { describe, expect, it } from 'vitest';

import { numberOfLease } from '../../api/etcd/lease-ids.ts';
import { ReadCache } from '../read-cache.ts';
import { timeSpan } from '../time-span.ts';
import { endOf } from './countdown.ts';
import { etcdctlId, leasesMeantBy } from './lease-id.ts';
import { lockNameOf, queueOf, type StoredKey } from './locks.ts';

describe('the id of a lease', () => {
  it('is decimal, or hexadecimal as etcdctl prints it', () => {
    expect(['16', ' 0x10 ', '0000000000000010', '1f'].map(leasesMeantBy)).toEqual([[16], [16], [16], [31]]);
    expect(leasesMeantBy('9007199254740991')[0]).toBe(Number.MAX_SAFE_INTEGER);
    expect(['', '0', '1.5', 'lease', '9223372036854775808'].flatMap(leasesMeantBy)).toEqual([]);
    expect(etcdctlId(31n)).toBe('000000000000001f');
  });

  it('stays exact beyond 2^53', () => {
    const id = 7_587_869_753_155_676_431n;
    expect(leasesMeantBy(String(id))).toEqual([numberOfLease(id)]);
    expect(leasesMeantBy(etcdctlId(id))).toEqual([numberOfLease(id)]);
    expect(leasesMeantBy(String(id + 1n))).not.toEqual([numberOfLease(id)]);
  });
});

describe('the queue of a lock', () => {
  const entry = (lease: number, createRevision: number, value = ''): StoredKey => {
    return { key: `job/${lease.toString(16)}`, lease, createRevision, value };
  };
  const leasesIn = (keys: readonly StoredKey[]): number[][] => {
    const { holders, waiters } = queueOf('job', keys);
    return [holders, waiters].map((entries) => entries.map(({ lease }) => lease));
  };

  it('consists of the keys that end in the id of their own lease', () => {
    for (const key of ['a/b/0000000000001f', 'a/b/1f', 'a/b/31']) expect(lockNameOf(key, 31)).toBe('a/b');
    for (const key of ['1f', 'a/20', 'a/1f/x']) expect(lockNameOf(key, 31)).toBeNull();
    expect(lockNameOf('a/694d77aa9e38260f', numberOfLease(0x694d77aa9e38260fn))).toBe('a');
    expect(lockNameOf('a/0', 0)).toBeNull();
  });

  it('is ordered by creation, and excludes the keys of other locks', () => {
    const inner = { ...entry(4, 1), key: 'job/a/4' };
    expect(leasesIn([entry(1, 9), entry(2, 5), entry(3, 7), inner])).toEqual([[2], [3, 1]]);
    expect(leasesIn([inner])).toEqual([[], []]);
  });

  it('has one holder per permit, up to the first key that disagrees about the number of permits', () => {
    const permits = (...numbers: number[]): StoredKey[] =>
      numbers.map((number, index) => entry(index + 1, index + 1, `permits=${number}`));
    expect(leasesIn(permits(2, 2, 2))).toEqual([[1, 2], [3]]);
    expect(leasesIn(permits(3, 5, 3))).toEqual([[1], [2, 3]]);
  });
});

describe('the remaining time of a lease', () => {
  it("does not jump because of the server's imprecision, but follows a renewal", () => {
    expect(endOf(60_000, 1_000, undefined)).toBe(61_000);
    expect(endOf(60_000, 2_500, 61_000)).toBe(61_000);
    expect(endOf(57_000, 3_000, 61_000)).toBe(60_000);
    expect(endOf(60_000, 21_000, 61_000)).toBe(81_000);
    expect(endOf(2_000, 2_000, 2_500)).toBe(4_000);
  });

  it('is rounded down and shown in at most two units', () => {
    const spans = [999, 59_999, 60_000, 61_000, 3_725_000, 90_000_000].map(timeSpan);
    expect(spans).toEqual(['< 1 s', '59 s', '1 min', '1 min 1 s', '1 h 2 min', '1 d 1 h']);
  });
});

describe('ReadCache', () => {
  it('repeats a read only after the caching time that the previous read returned', async () => {
    let [now, reads] = [0, 0];
    const cache = new ReadCache(() => now);
    const get = (): Promise<number> => cache.get('a', () => Promise.resolve({ value: ++reads, keepMs: 50 }));
    expect([await get(), await get()]).toEqual([1, 1]);
    now = 50;
    expect(await get()).toBe(2);
    cache.clear();
    expect(await get()).toBe(3);
  });
});
