import { afterEach, expect, it, vi } from 'vitest';

import { endLeases } from './end-leases.ts';
import { NEWEST_LEVEL } from './entries/level.ts';
import { DEFAULT_SETTINGS } from './entries/settings.ts';
import { KvStateMachine } from './kv-state-machine.ts';
import { Leases, MAX_OVER } from './leases/leases.ts';
import { Transactions } from './transactions/transactions.ts';

afterEach(() => vi.restoreAllMocks());

function setUp() {
  const { store, leasedKeys: leases } = new KvStateMachine();
  store.keepHistory();
  const { keys } = leases.add(1, 10, 0);
  for (const key of ['a', 'b']) store.write(Buffer.from(key), new Uint8Array(1), 1);
  const revoke = (...ids: number[]): void => {
    const then = ids.map((lease) => ({ do: 'revoke', lease }) as const);
    new Transactions(store, leases).run({ if: [], then, else: [] }, 0, {
      settings: DEFAULT_SETTINGS,
      level: NEWEST_LEVEL,
    });
  };
  return { store, leases, keys, revoke };
}

it.each(['expires', 'is revoked'])(
  'when a lease %s, its keys are released in one pass rather than one by one',
  (how) => {
    const { store, leases, keys, revoke } = setUp();
    const [listed, deleted] = [vi.spyOn(keys, Symbol.iterator), vi.spyOn(keys, 'delete')];
    if (how === 'expires') endLeases(leases, store, 10, NEWEST_LEVEL);
    else revoke(1);
    expect(store.bytesWithOverhead).toBe(0);
    expect(listed).toHaveBeenCalledTimes(1);
    expect(deleted).not.toHaveBeenCalled();
  },
);

it('a lease keeps its keys when its revocation is rolled back', () => {
  const { store, leases, revoke } = setUp();
  const before = store.bytesWithOverhead;
  expect(() => revoke(1, 2)).toThrow('lease 2');
  expect([...(leases.get(1)?.keys ?? [])].sort()).toEqual(['a', 'b']);
  expect(store.bytesWithOverhead).toBe(before);
});

it('the store finds the next leases to expire without visiting all leases that are due', () => {
  const leases = new Leases();
  const seen = new Set<number>();
  for (let id = 5_000; id > 0; id--) {
    const get = (): number => {
      seen.add(id);
      return id;
    };
    Object.defineProperty(leases.add(id, 1 + (id % 7), 0), 'id', { get });
  }
  seen.clear();
  const ids = leases.advance(10, NEWEST_LEVEL).map(({ id }) => id);
  expect(ids).toEqual(Array.from({ length: MAX_OVER }, (_, at) => at + 1));
  expect(seen.size).toBeLessThan(2 * MAX_OVER);
});
