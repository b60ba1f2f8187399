import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { fakeMemory } from '../testing/fake-memory.ts';

it.each([
  ['little memory', {}, 0],
  ['resident memory', { resident: 400 }, 0.75],
  ['resident memory that no object accounts for', { resident: 480 }, 0.9],
  ['sockets and other processes of a cgroup', { free: 40 }, 0.9],
  ['a cgroup that is smaller than the named memory', { resident: 60, cgroup: 128, free: 68 }, 0],
  ['a larger cgroup above', { free: 4_000 }, 0],
  ["V8's heap", { heapShare: 0.8 }, 0.75],
])('the headroom determines the memory pressure level in this case: %s', (_, use, from) => {
  expect(fakeMemory(new VirtualClock(), use).headroom.sample.level.from).toBe(from);
});

it('the headroom samples memory usage more often as free memory shrinks', () => {
  const noticedAfterMs = (resident: number): number => {
    const clock = new VirtualClock();
    const { headroom, use } = fakeMemory(clock, { resident });
    for (let ms = 0; ; ms++, clock.advance(1)) {
      if (headroom.sample.level.isCritical) return ms;
      use.resident = 500;
    }
  };
  expect([184, 400].map(noticedAfterMs)).toEqual([100, 10]);
});

it('the headroom refreshes the memory limit at most twice a second, and applies a new limit at once', () => {
  const clock = new VirtualClock();
  const { headroom } = fakeMemory(clock);
  const limits = [8192, 210];
  headroom.refreshLimit = () => (headroom.limitBytes = (limits.shift() ?? 0) * 2 ** 20);
  const levels = [0, 499, 1].map((ms) => (clock.advance(ms), headroom.sample.level.from));
  expect(levels).toEqual([0, 0, 0.9]);
});
