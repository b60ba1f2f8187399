import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import type { Backups } from '../../service/backups.ts';
import { snapshotOf } from './snapshot.ts';

it('a snapshot stream reads one piece of the backup per tick, however fast the client is', async () => {
  const clock = new VirtualClock();
  const defer = vi.spyOn(clock, 'defer').mockImplementation((run) => queueMicrotask(run));
  const ticks: number[] = [];
  const read = () => Promise.resolve(ticks.push(defer.mock.calls.length) < 3 ? new Uint8Array(1) : null);
  const backups = { read, end: () => undefined } as unknown as Backups;
  const begun = Promise.resolve({ id: 'a', index: 1, revision: 1, keys: 1, possiblyStale: false });
  for await (const piece of snapshotOf(begun, backups, 'cluster', clock)) expect(piece).not.toHaveLength(0);
  expect(ticks).toEqual([0, 1, 2]);
});
