import { describe, expect, it } from 'vitest';

import { KeysWorkload } from './keys-workload.ts';

const ROLES = ['watch', 'txn', 'lease', 'lock', 'watch'] as const;

describe('the workload of ordered keys', () => {
  const take = (seed: number): readonly unknown[] => {
    const workload = new KeysWorkload({ seed, roles: ROLES, first: 10, compaction: 0.1, bulk: 0.1 });
    return Array.from({ length: 200 }, (_, position) => workload.next(10 + (position % ROLES.length)));
  };

  it('is determined by its seed', () => {
    expect(take(1)).toEqual(take(1));
    expect(take(1)).not.toEqual(take(2));
  });

  it('has one process watch all keys up to the highest observed revision', () => {
    const workload = new KeysWorkload({ seed: 1, roles: ROLES, first: 0 });
    const watch = workload.next(0);
    expect(watch).toMatchObject({ f: 'watch', request: { watch: { of: { prefix: 'x/' }, since: 1 } } });
    const read = { did: 'txn', succeeded: true, revision: 7, results: [] } as const;
    workload.observe(1, workload.next(1), { type: 'ok', answer: read });
    expect(workload.last(0)).toMatchObject({ f: 'watch' });
    workload.observe(0, watch, { type: 'ok', answer: { did: 'watch', told: [], through: 7 } });
    expect(workload.last(0)).toBeNull();
  });
});
