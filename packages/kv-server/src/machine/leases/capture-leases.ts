import type { Captured, CapturedLease } from '../snapshot/write-snapshot.ts';

/**
 * Captures the leases as they are now. The capture must be made in a single tick of the event loop, so it copies only
 * the fields that can change, and creates the objects later.
 */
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
