import type { Captured, CapturedLease } from '../snapshot/write-snapshot.ts';

/** The leases as they are now. This takes one tick, so it copies only the fields that change, and makes no objects yet. */
export function captureLeases(leases: readonly CapturedLease[]): Captured['leases'] {
  const ends = new Float64Array(leases.length);
  const inherited = new Uint8Array(leases.length);
  leases.forEach(({ endsAt, isInherited }, at) => {
    ends[at] = endsAt ?? NaN;
    inherited[at] = isInherited ? 1 : 0;
  });
  return {
    length: leases.length,
    *[Symbol.iterator]() {
      for (const [at, { id, ttlMs, alias }] of leases.entries()) {
        const endsAt = Number.isNaN(ends[at]) ? null : (ends[at] as number);
        yield { id, ttlMs, alias, endsAt, isInherited: inherited[at] === 1 };
      }
    },
  };
}
