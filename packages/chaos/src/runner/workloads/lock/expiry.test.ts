import { describe, expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Client } from '../../clients/connection.ts';
import type { Json } from '../../history/operation.ts';
import { judge, runWorkload } from '../../run/load/run-workload.test.support.ts';
import { lockWorkload } from './lock-workload.ts';

useVirtualTime();

const LEASE_MS = 5000;
type Bug = 'never expires' | 'keeps the timer of a released lock' | 'revokes late without a second look';

function lockServer(bug?: Bug): Client {
  const locks = new Map<string, { owner: Json; expiresAt: number }>();
  const acquire = (key: string, owner: Json): boolean => {
    const { expiresAt = -Infinity } = locks.get(key) ?? {};
    if (performance.now() <= expiresAt) return false;
    locks.set(key, { owner, expiresAt: bug === 'never expires' ? Infinity : performance.now() + LEASE_MS });
    if (bug === 'keeps the timer of a released lock') setTimeout(() => locks.delete(key), LEASE_MS);
    if (bug === 'revokes late without a second look' && expiresAt > 0)
      setTimeout(() => locks.delete(key), 100);
    return true;
  };
  return () => ({
    invoke({ f, key = '', value = null }) {
      if (f === 'acquire') return { type: 'ok', value: acquire(key, value) };
      if (locks.get(key)?.owner === value) locks.delete(key);
      return { type: 'ok' };
    },
  });
}

async function run(bug?: Bug) {
  const workload = lockWorkload({ leaseMs: LEASE_MS, maxLeaseMs: 4 * LEASE_MS });
  const begin = performance.now();
  const { events } = await runWorkload(workload, lockServer(bug), 100, { concurrency: 3 });
  const results = await judge(workload, events);
  return { results, milliseconds: performance.now() - begin };
}

describe('locks with maxLeaseMs', () => {
  it('are judged valid on a correct server soon after the leases end', async () => {
    const { results, milliseconds } = await run();
    expect(results.map(({ verdict }) => verdict)).toEqual(['valid', 'valid']);
    expect(milliseconds).toBeGreaterThan(LEASE_MS);
    expect(milliseconds).toBeLessThan(2 * LEASE_MS);
  });

  it.each<[Bug, string]>([
    ['never expires', 'stuck'],
    ['keeps the timer of a released lock', 'overlaps'],
    ['revokes late without a second look', 'overlaps'],
  ])('are invalid on a buggy server: %s', async (bug, count) => {
    const { results } = await run(bug);
    expect(results.find(({ verdict }) => verdict === 'invalid')?.counts?.[count]).toBeGreaterThan(0);
  });

  it('need a leaseMs that is not longer than maxLeaseMs', () => {
    expect(() => lockWorkload({ maxLeaseMs: 1000 })).toThrow('maxLeaseMs');
    expect(() => lockWorkload({ leaseMs: 2000, maxLeaseMs: 1000 })).toThrow('maxLeaseMs');
  });
});
