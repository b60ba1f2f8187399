import { SeededRandom } from '@seaworthy/core/testing';
import { share, sweepStep } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { smallDirectory, Tally } from './testing/harmed-directory.test.support.ts';
import { SECTOR_BYTES } from './testing/simulated-file.ts';
import type { SimulatedFileSystem } from './testing/simulated-file-system.ts';

/**
 * Whether to flip every bit and try every length. Otherwise, the test flips one bit in a sample of the bytes, and tries
 * a sample of the lengths.
 */
const ALL = process.env['SEAWORTHY_TEST_EVERY_BIT'] === '1';
const TIMEOUT_MS = ALL ? 3_600_000 : 180_000;

function report(what: string, tally: Tally): void {
  // eslint-disable-next-line no-console -- the tally is the result of the longer search
  console.log(`${what}: ${String(tally)}`);
}

function* placesOf(fileSystem: SimulatedFileSystem): Generator<readonly [path: string, at: number]> {
  for (const path of fileSystem.files()) {
    const sectors = Math.ceil(fileSystem.contents(path).byteLength / SECTOR_BYTES);
    for (let at = 0; at < sectors; at++) yield [path, at * SECTOR_BYTES];
  }
}

function sectorAt(fileSystem: SimulatedFileSystem, path: string, at: number): Uint8Array {
  return fileSystem.contents(path).slice(at, at + SECTOR_BYTES);
}

/** Overwrites a file with `sector` at the offset `at`, without extending the file. */
function overwrite(fileSystem: SimulatedFileSystem, path: string, at: number, sector: Uint8Array): void {
  const bytes = fileSystem.contents(path);
  bytes.set(sector.subarray(0, bytes.byteLength - at), at);
  fileSystem.put(path, bytes);
}

describe.each(['stopped', 'killed'] as const)('a directory whose process was %s', (end) => {
  it(
    'is reported as damaged, or is unharmed, if any bit is flipped',
    async () => {
      const random = new SeededRandom(3);
      const sound = await smallDirectory(end);
      const tally = await Tally.of(sound, sweepStep());
      for (const path of sound.files()) {
        const { byteLength } = sound.contents(path);
        for (let at = 0; at < byteLength; at += ALL || at < 600 ? 1 : 1 + random.below(8)) {
          const bits = ALL ? [0, 1, 2, 3, 4, 5, 6, 7] : [random.below(8)];
          for (const bit of bits)
            await tally.try(`bit ${bit} of byte ${at} of ${path}`, (disk) => disk.flipBit(path, at, bit));
        }
      }
      report(`bits flipped, ${end}`, tally);
      expect(tally.count('corrupt_log')).toBeGreaterThan(share(1000));
      expect(tally.count('corrupt_snapshot')).toBeGreaterThan(share(500));
      expect(tally.count('corrupt_identity')).toBeGreaterThan(share(30));
      expect(tally.count('unknown_format')).toBeGreaterThan(share(2));
      // A flip is harmless in the unused ends of the segments, in one of the two halves of the watermark, and in the
      // last mark.
      expect(tally.count('harmless')).toBeGreaterThan(share(100));
    },
    TIMEOUT_MS,
  );

  it(
    'is reported as damaged, or is unharmed, if any file is missing or truncated anywhere',
    async () => {
      const random = new SeededRandom(4);
      const sound = await smallDirectory(end);
      const tally = await Tally.of(sound, sweepStep());
      for (const path of sound.files()) {
        await tally.try(`${path} removed`, (disk) => disk.remove(path));
        const bytes = sound.contents(path);
        for (let length = 0; length < bytes.byteLength; length += ALL ? 1 : 1 + random.below(16))
          await tally.try(`${path} cut to ${length} bytes`, (disk) => disk.put(path, bytes.slice(0, length)));
      }
      report(`files removed and cut off, ${end}`, tally);
      expect(tally.count('corrupt_log')).toBeGreaterThan(share(500));
    },
    TIMEOUT_MS,
  );

  it(
    'is reported as damaged, or is unharmed, if any sector is swapped, lost or written over another',
    async () => {
      const sound = await smallDirectory(end);
      const tally = await Tally.of(sound, sweepStep());
      const places = [...placesOf(sound)];
      for (const [index, [path, at]] of places.entries()) {
        await tally.try(`${at} of ${path} lost`, (disk) =>
          overwrite(disk, path, at, new Uint8Array(SECTOR_BYTES)),
        );
        for (const [otherPath, otherAt] of places.slice(ALL ? 0 : Math.max(0, index - 12), index)) {
          const [one, other] = [sectorAt(sound, path, at), sectorAt(sound, otherPath, otherAt)];
          const names = `${at} of ${path} and ${otherAt} of ${otherPath}`;
          await tally.try(`${names} exchanged`, (disk) => {
            overwrite(disk, path, at, other);
            overwrite(disk, otherPath, otherAt, one);
          });
          await tally.try(`${names}, the first twice`, (disk) => overwrite(disk, otherPath, otherAt, one));
          await tally.try(`${names}, the second twice`, (disk) => overwrite(disk, path, at, other));
        }
      }
      report(`sectors exchanged, lost and doubled, ${end}`, tally);
      expect(tally.count('corrupt_log')).toBeGreaterThan(share(500));
    },
    TIMEOUT_MS,
  );
});
