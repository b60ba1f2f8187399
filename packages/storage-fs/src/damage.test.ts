import { configuration } from '@seaworthy/core/internal';
import { SeededRandom } from '@seaworthy/core/testing';
import { share } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { StorageError } from './errors.ts';
import { entry, hardState, position, randomBytes, write } from './testing/log-model.test.support.ts';
import { chunksOf, joined, load } from './testing/opened.test.support.ts';
import { SimulatedFileSystem } from './testing/simulated-file-system.ts';

const META = { ...position(10, 1), id: 's', configuration: configuration([]) };
const STATE = Buffer.from(randomBytes(new SeededRandom(9), 5_000));

function dataOf(index: number): Uint8Array {
  return Buffer.alloc(50 + ((index * 37) % 400), `entry ${index}.`);
}

/** Appends entries, stores a snapshot, and appends more entries. At some point, `harm` makes the disk misbehave. */
async function life(
  random: SeededRandom,
  harm: (fileSystem: SimulatedFileSystem, random: SeededRandom) => void,
): Promise<SimulatedFileSystem> {
  const fileSystem = new SimulatedFileSystem();
  const { logStore, snapshotStore } = await load(fileSystem);
  await logStore.append({ hardState: hardState(1, 'n1'), entries: [] });
  const moment = 1 + random.below(60);
  for (let index = 1; index <= 60; index++) {
    if (index === moment) harm(fileSystem, random);
    await logStore.append(write(entry(index, 1, dataOf(index))));
    if (index === 30) await snapshotStore.write(META, chunksOf(STATE));
    if (index === 40) await logStore.compact(position(10, 1));
  }
  fileSystem.crash();
  return fileSystem;
}

/**
 * Returns the code of the error that was detected, or `whole` or `shorter` if the log loads with correct contents. Any
 * other outcome fails the test.
 */
async function outcome(fileSystem: SimulatedFileSystem): Promise<string> {
  try {
    const { log, snapshotStore, close } = await load(fileSystem);
    for (const { index, data } of log.entries) expect(Buffer.from(data).equals(dataOf(index))).toBe(true);
    const last = log.base.index + log.entries.length;
    const latest = await snapshotStore.latest();
    if (latest !== null) expect((await joined(snapshotStore.read(latest))).equals(STATE)).toBe(true);
    await close();
    return last === 60 ? 'whole' : 'shorter';
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return error.code;
  }
}

async function outcomes(
  harm: (fileSystem: SimulatedFileSystem, random: SeededRandom) => void,
): Promise<{ readonly counts: ReadonlyMap<string, number>; readonly damaged: number }> {
  const counts = new Map<string, number>();
  let damaged = 0;
  for (let seed = 1; seed <= share(300); seed++) {
    const fileSystem = await life(new SeededRandom(seed), harm);
    damaged += fileSystem.damage.length;
    const found = await outcome(fileSystem).catch((cause: unknown) => {
      throw new Error(`seed ${seed}`, { cause });
    });
    counts.set(found, (counts.get(found) ?? 0) + 1);
  }
  return { counts, damaged };
}

const NOTICED: ReadonlySet<string> = new Set([
  'whole',
  'shorter',
  'corrupt_log',
  'corrupt_snapshot',
  'corrupt_identity',
  'unknown_format',
  'wrong_node',
  'wrong_cluster',
]);

/**
 * The faults to inject. With each fault, the log must be found corrupt in more than the given number of runs, out of
 * 300.
 */
const HARMS: readonly [string, (fileSystem: SimulatedFileSystem, random: SeededRandom) => void, number][] = [
  ['tears a write', (fileSystem, random) => fileSystem.tearNext({ random, path: '.wal' }), 200],
  [
    'sends a write elsewhere',
    (fileSystem, random) => fileSystem.misdirectNext({ random, path: '.wal' }),
    200,
  ],
  ['rots', (fileSystem, random) => void fileSystem.rot({ random, path: '/data' }), 50],
];

describe('a disk that reports success for faulty writes', () => {
  it.each(HARMS)('is detected whenever it damages the data: the disk %s', async (_, harm, least) => {
    const { counts, damaged } = await outcomes(harm);
    expect(damaged).toBe(share(300));
    for (const found of counts.keys()) expect(NOTICED).toContain(found);
    expect(counts.get('corrupt_log')).toBeGreaterThan(share(least));
    // Damage to a write that no later write follows looks like a torn tail. So at most the very last write can be lost
    // unnoticed.
    expect(counts.get('shorter') ?? 0).toBeLessThan(20);
  });

  it.each(HARMS)(
    'never makes a repaired log underestimate how far it used to reach when the disk %s',
    async (_, harm) => {
      const ends = new Set<number | undefined>();
      for (let seed = 1; seed <= share(100); seed++) {
        const random = new SeededRandom(seed);
        const fileSystem = new SimulatedFileSystem();
        // The segment is mostly empty, so that a misdirected write is likely to land beyond the end of the log.
        const { logStore } = await load(fileSystem, { segmentBytes: 16_384 });
        // Never harm the last write, because a disk can lose that write without a trace.
        const moment = 1 + random.below(9);
        for (let index = 1; index <= 10; index++) {
          if (index === moment) harm(fileSystem, random);
          await logStore.append(write(entry(index, 1, dataOf(index))));
        }
        fileSystem.crash();
        if ((await outcome(fileSystem.copy())) !== 'corrupt_log') continue;
        ends.add((await load(fileSystem, { repair: true })).log.lost?.last?.index);
      }
      expect([...ends].filter((end) => end !== undefined)).toEqual([10]);
    },
  );

  it("cannot pass off an older segment, stored under the newest segment's name, as the end of the log", async () => {
    const fileSystem = new SimulatedFileSystem();
    const { logStore, close } = await load(fileSystem);
    for (let index = 1; index <= 8; index++)
      await logStore.append(write(entry(index, 1, Buffer.alloc(500, 1))));
    await close();
    const [older = '', newest = ''] = fileSystem.files().filter((path) => path.endsWith('.wal'));
    fileSystem.put(newest, fileSystem.contents(older));
    expect((await load(fileSystem, { repair: true })).log.lost).toMatchObject({ last: null });
  });
});
