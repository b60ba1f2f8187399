import type { SeededRandom } from '@seaworthy/core/testing';
import type { SimulatedFileSystem } from '@seaworthy/storage-fs/testing';

import type { DiskPart } from '../plan.ts';

const SEGMENT_HEADER_BYTES = 512;
/** The approximate size of the last two records of a log. */
const END_BYTES = 150;

/** Flips one bit in the given part of the data. A bit chosen from the whole disk would usually lie in unused space. */
export function rotIn(disk: SimulatedFileSystem, part: DiskPart, random: SeededRandom): void {
  const suffix = part === 'snapshot' ? '.snap' : part === 'watermark' ? '/watermark' : '.wal';
  const files = disk.files().filter((path) => path.endsWith(suffix));
  const path = part === 'log' ? files[random.below(files.length)] : files.at(-1);
  if (path === undefined) return;
  const used = disk.contents(path).findLastIndex((byte) => byte !== 0) + 1;
  if (used > 0) disk.flipBit(path, offsetIn(part, used, random), random.below(8));
}

function offsetIn(part: DiskPart, used: number, random: SeededRandom): number {
  switch (part) {
    case 'log-header':
      return random.below(Math.min(used, SEGMENT_HEADER_BYTES));
    // The watermark is stored twice, and the second copy is at the end of the file.
    case 'watermark':
    case 'log-end':
      return used - 1 - random.below(Math.min(used, END_BYTES));
    case 'log':
    case 'snapshot':
      return random.below(used);
  }
}
