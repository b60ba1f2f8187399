import type { Clock } from '@seaworthy/core';

import { Headroom } from '../admission/headroom.ts';

const MIB = 1_048_576;

export interface FakeMemory {
  readonly headroom: Headroom;
  /** The simulated memory use. All figures except `heapShare` are in MiB. The sampler sees a change within a second. */
  readonly use: Record<'resident' | 'used' | 'cgroup' | 'free' | 'sockets' | 'heapShare', number>;
}

/** A memory sampler for a node with 512 MiB. The test sets how much of that memory is in use. */
export function fakeMemory(
  clock: Pick<Clock, 'monotonicNow'>,
  given: Partial<FakeMemory['use']> = {},
): FakeMemory {
  const use = { resident: 200, used: 100, cgroup: 512, free: Infinity, sockets: 0, heapShare: 0, ...given };
  const headroom = new Headroom(clock, 512 * MIB, {
    read: () => ({
      residentBytes: use.resident * MIB,
      limitBytes: use.cgroup * MIB,
      freeBytes: use.free * MIB,
      socketBytes: use.sockets * MIB,
      heapShare: use.heapShare,
    }),
    used: () => use.used * MIB,
  });
  return { headroom, use };
}
