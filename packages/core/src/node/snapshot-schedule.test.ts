import { describe, expect, it } from 'vitest';

import { commandAt } from '../testing/internal/scripting.ts';
import { SnapshotSchedule } from './snapshot-schedule.ts';

const MIB = new Uint8Array(1_048_576);
/** Returns the middle of the range, so that the schedule has no jitter. */
const random = { uint32: () => 2 ** 31 };

async function* snapshotOf(mib: number): AsyncIterable<Uint8Array> {
  for (let count = 0; count < mib; count++) yield await Promise.resolve(MIB);
}

describe('the next snapshot', () => {
  it.each([
    [0, 64],
    [10, 80],
    [20, 128],
    [300, 300],
  ])(
    'is due later after a larger snapshot: a snapshot of %d MiB allows %d MiB of commands',
    async (snapshotMib, expected) => {
      const schedule = new SnapshotSchedule({ random });
      for await (const chunk of schedule.measure(snapshotOf(snapshotMib))) expect(chunk).toBe(MIB);
      let entries = 0;
      while (!schedule.isDue(entries)) schedule.applied({ ...commandAt(++entries, 1), data: MIB });
      expect(entries).toBe(expected);
    },
  );
});
