import type { Entry, LogPosition } from '@seaworthy/core';

import type { FileSystem } from '../file-system/file-system.ts';
import { DAMAGED } from '../file-system/whole-files.ts';
import { isDamage, listLogFiles } from './examine.ts';
import { skipToRecord } from './find-end.ts';
import type { EntryRecord, LogRecord } from './record.ts';
import { SegmentScan } from './scan.ts';
import {
  decodeSegmentHeader,
  HEADER_BYTES,
  parseSegmentName,
  sealOf,
  type SegmentHeader,
} from './segment-header.ts';
import { readSegment, type SegmentReader } from './segment-reader.ts';

/** The maximum amount of salvaged data that is kept in memory in case it is needed. */
const MAX_SAVED_BYTES = 64 << 20;

/** A file after the point where a damaged log was cut off, and the offset at which its discarded part begins. */
interface GivenUp {
  readonly path: string;
  readonly from: number;
}

/**
 * Salvages entries from the discarded part of a damaged log. The result has every entry that is still readable, up to
 * the former end of the log. It may have gaps, but only between entries of the same term. The result is null if the
 * former contents of the log cannot be determined, or if there are too many entries. `resumed` is the header of the
 * segment that continues the log.
 */
export async function readSavedEntries(
  fileSystem: FileSystem,
  directory: string,
  resumed: SegmentHeader,
): Promise<readonly Entry[] | null> {
  const end = resumed.lost?.last ?? null;
  if (end === null) return null;
  const track = new Track(resumed);
  for (const file of await filesBehind(fileSystem, directory, resumed)) {
    try {
      await readSegment(fileSystem, file.path, (reader) => follow(track, reader, file.from));
    } catch (error) {
      if (!isDamage(error)) throw error;
      track.leave();
    }
  }
  return track.endsAt(end) ? track.entries : null;
}

async function filesBehind(
  fileSystem: FileSystem,
  directory: string,
  { sequence: newest, resumes }: SegmentHeader,
): Promise<readonly GivenUp[]> {
  const { sequence: cut, at } = resumes ?? { sequence: 0, at: 0 };
  const { sequences, damaged } = await listLogFiles(fileSystem, directory);
  const aside = damaged.filter((path) => {
    const sequence = parseSegmentName(path.slice(directory.length + 1, -DAMAGED.length));
    return sequence !== null && sequence > cut && sequence < newest;
  });
  const cutOff = sequences.filter(({ sequence }) => sequence === cut);
  return [...cutOff.map(({ path }) => ({ path, from: at })), ...aside.map((path) => ({ path, from: 0 }))];
}

/** Reads the records of one file, skipping any damaged parts. If `from` is 0, it starts at the file's header. */
async function follow(track: Track, reader: SegmentReader, from: number): Promise<void> {
  const header = decodeSegmentHeader(await reader.read(0, HEADER_BYTES), reader.path);
  if (from === 0) track.enter(header.chain);
  for (let at = Math.max(from, HEADER_BYTES); at < reader.size;) {
    const scan = new SegmentScan(reader, sealOf(header), { from: at, chain: null });
    try {
      await scan.run((record) => track.take(record));
    } catch (error) {
      if (!isDamage(error)) throw error;
    }
    if (scan.end > at) track.leave(scan.chain);
    at = scan.end > at ? scan.end : (await skipToRecord(reader, at)).next;
  }
}

/** Follows the former contents of a log across gaps, as long as nothing in a gap can have replaced earlier entries. */
class Track {
  readonly #beginning: LogPosition;
  #last: LogPosition;
  /** The checksum of the last good record. */
  #chain: number;
  /** Whether records may be missing after the last valid record. */
  #isCut = true;
  /** Whether records are missing after the last entry. */
  #hasGap = false;
  #isLost = false;
  #bytes = 0;
  #entries: Entry[] = [];

  constructor({ last, chain }: SegmentHeader) {
    this.#beginning = last;
    this.#last = last;
    this.#chain = chain;
  }

  get entries(): readonly Entry[] {
    return this.#entries;
  }

  /** Begins a segment. `chain` comes from its header, and is the checksum of the last record before the segment. */
  enter(chain: number): void {
    this.#isCut = chain !== this.#chain;
  }

  /** Call at a position where no valid record follows. */
  leave(chain = this.#chain): void {
    this.#chain = chain;
    this.#isCut = true;
  }

  take(record: LogRecord): void {
    this.#hasGap ||= this.#isCut;
    this.#isCut = false;
    if (record.type === 'reset') this.#isLost = true;
    if (record.type === 'entry' && !this.#isLost) this.#takeEntry(record);
  }

  endsAt({ index, term }: LogPosition): boolean {
    return !this.#isLost && this.#last.index === index && this.#last.term === term;
  }

  #takeEntry(record: EntryRecord): void {
    if (record.index <= this.#last.index) this.#entries = this.#entriesBefore(record.index);
    if (!this.#leadsTo(record)) {
      this.#isLost = true;
      return;
    }
    this.#entries.push(record.entry());
    this.#bytes += record.length;
    this.#last = { index: record.index, term: record.term };
    this.#hasGap = false;
    if (this.#bytes > MAX_SAVED_BYTES) this.#isLost = true;
  }

  /**
   * Whether the given entry may come next. A gap may be crossed only if the entries on both sides have the same term.
   * The leader of that term created both entries and never withdrew an entry. A log that held the later entry therefore
   * also held the earlier entry, with only entries of that term between them (Raft §5.3, §5.4).
   *
   * A rewritten entry must directly follow a known entry. It must not lie before the damage, because that part of the
   * log is kept unchanged.
   */
  #leadsTo({ index, term }: LogPosition): boolean {
    if (this.#hasGap) return index > this.#last.index && term === this.#last.term;
    return index === (this.#entries.at(-1) ?? this.#beginning).index + 1;
  }

  #entriesBefore(index: number): Entry[] {
    return this.#entries.filter((entry) => entry.index < index);
  }
}
