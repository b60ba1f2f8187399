import { encodeCommand, type Action, type KeyRange } from '@seaworthy/client/wire';
import { SeededRandom } from '@seaworthy/core/testing';
import { describe, expect, it, vi } from 'vitest';

import { bodyOf, bytes, put, Replica } from '../../testing/replica.ts';
import { encodeBatch } from '../entries/batch.ts';
import { encodeSettings, INITIAL_SETTINGS } from '../entries/settings.ts';
import { RecordPages } from '../keys/record-pages.ts';
import { Leases } from '../leases/leases.ts';
import { MAX_LEASES } from './limits.ts';
import { scanCostOf } from './scan-cost.ts';

const ALL: KeyRange = { key: bytes('q'), end: bytes('r') };
const one = (key: string): KeyRange => ({ key: bytes(key), end: null });
const remove = (range: KeyRange): Action => ({ do: 'delete', range, previous: false });
const times = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at));
const only = (...then: Action[]) => ({ if: [], then, else: [] });

function get(range: KeyRange, revision = 0, reverse = false): Action {
  return { do: 'get', range, limit: 0, revision, reverse, want: 'keys' };
}

describe('deleted keys', () => {
  it('are not visited by reads, conditions or deletions', () => {
    const replica = new Replica(4);
    for (let part = 0; part < 10; part++) replica.do(...times(1_000, (at) => put(`q/${part}/${at}`)));
    replica.do(remove(ALL));
    replica.do(get(ALL));
    const visits = vi.spyOn(RecordPages.prototype, 'pageAt');
    const condition = { range: ALL, aspect: 'version', relation: 'equal', operand: 0 } as const;
    const parts: Action[] = [
      get(ALL),
      get(ALL, 11, true),
      remove(ALL),
      { do: 'choose', ...only(), if: [condition] },
    ];
    expect(replica.do(...parts)).toHaveLength(4);
    expect(replica.machine.query(bodyOf(get(ALL))).ok).toBe(true);
    // The only remaining visits come from the binary searches for the ends of the ranges.
    expect(visits.mock.calls.length).toBeLessThan(200);
    visits.mockRestore();
  });

  it('are omitted from reads at every revision, as in a reference model', () => {
    const [random, replica] = [new SeededRandom(1), new Replica(5)];
    replica.apply(encodeSettings({ ...INITIAL_SETTINGS, historyBytes: 60_000 }));
    const states: string[][] = [[]];
    const name = (number: number): string => `q${String(number).padStart(4, '0')}`;
    for (let step = 0; step < 150; step++) {
      const first = random.below(2_000);
      const keys = times(random.pick([1, 3, 700]), (at) => name(first + at));
      const range = { key: bytes(name(first)), end: bytes(name(first + keys.length)) };
      const deletes = random.chance(0.5);
      const failing: Action[] = random.chance(0.2) ? [{ do: 'revoke', lease: 9 }] : [];
      replica.do(...(deletes ? [remove(range)] : keys.map((key) => put(key))), get(ALL), ...failing);
      const { revision, since } = replica.machine.store;
      const others = (states.at(-1) ?? []).filter((key) => !keys.includes(key));
      states[revision] ??= deletes ? others : [...others, ...keys].sort();
      for (const at of [revision, Math.max(1, since + random.below(revision - since + 1))]) {
        const reverse = random.chance(0.5);
        const [outcome] = replica.do(get(ALL, at, reverse));
        if (revision === 0) continue;
        if (typeof outcome !== 'object' || outcome.did !== 'get') throw new Error('the read was refused');
        const found = outcome.items.map(({ key }) => Buffer.from(key).toString());
        expect((reverse ? found.reverse() : found).join()).toBe(states[at]?.join());
      }
    }
  });
});

describe('reads of the past', () => {
  function withVersions(level: number, count: number): Replica {
    const replica = new Replica(level);
    replica.do(put('q1'), put('q2'));
    const command = encodeCommand({ op: 'put', key: bytes('q1'), value: bytes('') });
    replica.apply(encodeBatch(times(count, () => command)));
    return replica;
  }

  it('may visit at most a million versions in one transaction', () => {
    const replica = withVersions(5, 10_000);
    const reads = times(99, () => get(one('q1'), 1));
    expect(replica.do(...reads, get(ALL, 1)).at(-1)).toMatchObject({ count: 1, next: bytes('q2') });
    expect(replica.do(...reads, ...reads)).toBe('transaction_too_large');
    const query = replica.machine.query(bodyOf(...reads, ...reads));
    expect(query).toMatchObject({ refusal: { code: 'transaction_too_large' } });
  });

  it('are not limited in a log at level 4', () => {
    const replica = withVersions(4, 25_000);
    expect(replica.do(...times(50, () => get(one('q1'), 1)))).toHaveLength(50);
  });
});

describe('appends', () => {
  const LARGE = 'x'.repeat(1_000_000);

  it.each([4, 5])('to large values are limited in a transaction only from level 5 on: level %i', (level) => {
    const replica = new Replica(level);
    replica.do(...times(70, (at) => put(`k${at}`, LARGE)));
    const appends = times(70, (at): Action => ({
      do: 'append',
      key: bytes(`k${at}`),
      value: bytes('y'),
      previous: false,
    }));
    expect(replica.do(...appends) === 'transaction_too_large').toBe(level === 5);
  });

  it("in a single entry keep no more copies of a value than the history's size limit allows", () => {
    const replica = new Replica(5);
    replica.do(put('k', LARGE));
    const append = encodeCommand({ op: 'append', key: bytes('k'), value: bytes('y') });
    replica.apply(encodeBatch(times(100, () => append)));
    expect(replica.machine.heldBytes).toBeLessThan(25_000_000);
  });
});

describe('leases', () => {
  it.each([
    [4, 0],
    [5, 2_000],
  ])('that expire together at level %i leave %i keys for the next entry to delete', (level, left) => {
    const replica = new Replica(level);
    for (let lease = 12; lease > 0; lease--)
      replica.do({ do: 'grant', lease, ttlMs: 5 }, ...times(1_000, (at) => put(`${lease}/${at}`, '', lease)));
    expect(scanCostOf(only({ do: 'revoke', lease: 1 }, { do: 'leases' }), replica.machine)).toBe(1_012);
    replica.now += 10;
    expect(replica.do({ do: 'leases' })).toMatchObject([{ leases: left === 0 ? [] : [11, 12] }]);
    expect(replica.machine.keys).toBe(left);
    replica.do();
    expect(replica.machine.keys).toBe(0);
  });

  it('with client-chosen ids are skipped only once in the search for a free id', () => {
    const replica = new Replica(5);
    for (let first = 1; first < 11_000; first += 1_000)
      replica.do(...times(1_000, (at): Action => ({ do: 'grant', lease: first + at, ttlMs: 5 })));
    expect(replica.do({ do: 'grant', lease: 0, ttlMs: 5 }, { do: 'revoke', lease: 0 })).toBe(
      'lease_not_found',
    );
    expect(replica.machine.leasedKeys.chosen).toBe(11_001);
  });

  it('are refused once their number has reached the limit', () => {
    const size = vi.spyOn(Leases.prototype, 'size', 'get').mockReturnValue(MAX_LEASES);
    const grant = { do: 'grant', lease: 0, ttlMs: 5 } as const;
    const [refused, unlimited] = [5, 4].map((level) => new Replica(level).do(grant));
    const raised = new Replica(5);
    raised.apply(encodeSettings({ ...INITIAL_SETTINGS, maxTransactionKeys: 100_000 }));
    const granted = raised.do(grant);
    size.mockRestore();
    expect([refused, unlimited]).toMatchObject(['quota_exceeded', [{ did: 'lease' }]]);
    expect(granted).toMatchObject([{ did: 'lease' }]);
  });
});

describe('long keys', () => {
  const long = (at: number, length = 20 * 1_024): string => `q${String(at).padStart(length - 1, '0')}`;
  const limited = (maxTransactionKeys = 100): Replica => {
    const replica = new Replica(5);
    replica.apply(encodeSettings({ ...INITIAL_SETTINGS, maxTransactionKeys }));
    return replica;
  };

  it('count once per KiB in a deletion', () => {
    const replica = limited();
    replica.do(...times(26, (at) => put(long(at, 4_096))));
    expect(replica.do(remove(ALL))).toBe('transaction_too_large');
    expect(replica.do(remove({ ...ALL, end: bytes(long(25, 4_096)) }))).toMatchObject([{ deleted: 25 }]);
  });

  it('count as at most five keys each against the key limit', () => {
    const replica = limited();
    replica.do({ do: 'grant', lease: 1, ttlMs: 1_000 });
    expect(replica.do(...times(20, (at) => put(long(at), '', 1)))).toHaveLength(20);
    expect(replica.do(put(long(20), '', 1))).toBe('transaction_too_large');
    expect(replica.do(remove(ALL))).toMatchObject([{ deleted: 20 }]);
  });

  it('count once per KiB against the key limit of a lease', () => {
    const replica = limited(25);
    const keys = [long(3), long(1), 'r', long(2), long(0)];
    replica.do({ do: 'grant', lease: 1, ttlMs: 1_000 }, ...keys.map((key) => put(key, '', 1)));
    expect(replica.do(put(long(4), '', 1))).toBe('transaction_too_large');
    expect(replica.do(put(long(1), 'again', 1))).toHaveLength(1);
    expect(replica.do(remove(one(long(3))), put(long(4), '', 1))).toHaveLength(2);
    const [revoked] = replica.do({ do: 'revoke', lease: 1 });
    if (typeof revoked !== 'object' || revoked.did !== 'lease') throw new Error('the lease was not revoked');
    expect(revoked.keys.map((key) => String.fromCharCode(key.at(-1) ?? 0)).join('')).toBe('0124r');
    expect(replica.machine.store.size).toBe(0);
  });

  it('count towards the size of the answer when they are the continuation keys of ranges', () => {
    const replica = limited();
    replica.do(...times(2, (at) => put(long(at, 65_536))));
    const count: Action = { do: 'get', range: ALL, limit: 1, revision: 0, reverse: false, want: 'count' };
    expect(typeof replica.do(...times(100, () => count))).toBe('string');
  });
});

it('a transaction deletes a range without searching the index for each of its keys', () => {
  const replica = new Replica(5);
  replica.do(...times(1_000, (at) => put(`q/${at}`)), get(ALL));
  const visits = vi.spyOn(RecordPages.prototype, 'compareKeys');
  expect(replica.do(remove(ALL), get(ALL))).toMatchObject([{ deleted: 1_000 }, { count: 0 }]);
  expect(visits.mock.calls.length).toBeLessThan(100);
  visits.mockRestore();
});
