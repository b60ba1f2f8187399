import type { Entry } from '@seaworthy/core';

import { errno, StorageError } from '../errors.ts';
import type { FileSystem } from '../file-system/file-system.ts';
import type { Stretch } from './places.ts';
import type { EntryRecord } from './record.ts';
import { SegmentScan } from './scan.ts';
import type { SegmentFile } from './segment-list.ts';
import { readSegment, type SegmentReader } from './segment-reader.ts';

/** The range of the log to read. */
interface Wanted {
  /** The index of the first entry. */
  readonly from: number;
  /** The index of the last entry. */
  readonly through: number;
  /** The maximum bytes of data to read. One entry is read in any case. */
  readonly maxBytes: number;
}

/**
 * The minimum size of a read. It is twice the distance between indexed places, so the first wanted entry begins within
 * the first half of the data that are read.
 */
const MIN_WINDOW_BYTES = 128 * 1024;
const MAX_WINDOW_BYTES = 4 * 1024 * 1024;
/** Limits the number of entries too, since entries without data do not count towards the byte limit. */
const MAX_ENTRIES = 65_536;

/**
 * Reads the entries at the given places. Returns null if one of their files was removed from the log, and fails with
 * `corrupt_log` if an entry is damaged. `files` returns the current files of the log.
 */
export async function readEntries(
  fileSystem: FileSystem,
  files: () => readonly SegmentFile[],
  stretches: Iterator<Stretch, void>,
  wanted: Wanted,
): Promise<readonly Entry[] | null> {
  const reading = new Reading(wanted);
  let next = stretches.next();
  while (next.done !== true && !reading.isFull) {
    const { file } = next.value;
    try {
      await readSegment(
        fileSystem,
        file.path,
        async (reader) => {
          while (next.done !== true && next.value.file === file && !reading.isFull) {
            await reading.take(reader, next.value);
            next = stretches.next();
          }
        },
        { windowBytes: windowBytesFor(wanted), readsAhead: false },
      );
    } catch (error) {
      if (!files().includes(file)) return null;
      throw isMissing(error) ? corrupt(file.path, 'is missing') : error;
    }
  }
  return reading.entries;
}

/**
 * Each read waits for a turn of the event loop, which takes long on a busy leader. A range of entries is therefore
 * fetched in a few large reads.
 */
function windowBytesFor({ from, through, maxBytes }: Wanted): number {
  if (from === through) return MIN_WINDOW_BYTES;
  return Math.min(Math.max(Math.ceil(maxBytes), MIN_WINDOW_BYTES), MAX_WINDOW_BYTES);
}

class Reading {
  readonly #from: number;
  readonly #maxBytes: number;
  readonly entries: Entry[] = [];
  #bytes = 0;
  #isFull = false;

  constructor({ from, maxBytes }: Wanted) {
    this.#from = from;
    this.#maxBytes = maxBytes;
  }

  /** Whether no more entries are wanted. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** Reads the wanted entries of a stretch. */
  async take(reader: SegmentReader, { file, at, first, last }: Stretch): Promise<void> {
    const scan = new SegmentScan(reader, file.seal, { from: at, chain: null });
    let expected = first;
    await scan.run((record, place) => {
      if (record.type !== 'entry') return;
      if (record.index !== expected)
        throw corrupt(
          reader.path,
          `holds entry ${record.index} at byte ${place}, expected entry ${expected}`,
        );
      if (record.index >= this.#from) this.#keep(record);
      if (expected++ === last || this.#isFull) scan.stop();
    });
    if (expected <= last && !this.#isFull)
      throw corrupt(reader.path, `holds no valid record at byte ${scan.end}, expected entry ${expected}`);
  }

  #keep(record: EntryRecord): void {
    const bytes = this.#bytes + record.length;
    this.#isFull = this.entries.length > 0 && (bytes > this.#maxBytes || this.entries.length === MAX_ENTRIES);
    if (this.#isFull) return;
    this.entries.push(record.entry());
    this.#bytes = bytes;
  }
}

function isMissing(error: unknown): boolean {
  return error instanceof StorageError && errno(error.cause) === 'ENOENT';
}

function corrupt(path: string, what: string): StorageError {
  return new StorageError('corrupt_log', `${path} is corrupt: it ${what}`, { path });
}
