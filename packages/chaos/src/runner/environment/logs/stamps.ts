// Records when the lines of a log arrived. Each record of `log-stamps/n1.tsv` says that `logs/n1.log` had reached a
// certain size at a certain time of the history. A stamp therefore costs the same for one line as for a million, and
// the log stays as the node wrote it. Records have a fixed width, so that a reader can bisect the file.
import {
  appendFileSync,
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';

export interface Stamp {
  /** Nanoseconds since the start of the run. */
  readonly time: number;
  /** The size of the log at that time, in bytes. */
  readonly size: number;
}

const DIGITS = 16;
const RECORD_BYTES = 2 * (DIGITS + 1);
const BLOCK_RECORDS = 256;
const MOST_QUEUED = 8192;

/** The queued stamps, by log file. Code that shortens a log must adjust these too. */
const queued = new Map<string, Stamp[]>();

/** The stamps are kept outside the folder of the logs, since programs treat every file in that folder as a log. */
export const STAMPS_FOLDER = 'log-stamps';

function stampsFileOf(logFile: string): string {
  return join(dirname(logFile), '..', STAMPS_FOLDER, `${basename(logFile, '.log')}.tsv`);
}

function encode(stamps: readonly Stamp[]): string {
  const field = (number: number): string => String(Math.max(0, Math.round(number))).padStart(DIGITS);
  return stamps.map(({ time, size }) => `${field(time)}\t${field(size)}\n`).join('');
}

/**
 * Adds a stamp that may stay in memory until `appendStamps` is called. Writing each stamp at once would delay the
 * clients on a busy disk.
 */
export function queueStamp(logFile: string, stamp: Stamp): void {
  const stamps = queued.get(logFile) ?? [];
  queued.set(logFile, stamps);
  if (stamps.push(stamp) >= MOST_QUEUED) appendStamps(logFile);
}

/** Writes the queued stamps of a log, followed by `more`. */
export function appendStamps(logFile: string, more: readonly Stamp[] = []): void {
  const stamps = [...(queued.get(logFile) ?? []), ...more];
  queued.delete(logFile);
  if (stamps.length === 0) return;
  const path = stampsFileOf(logFile);
  mkdirSync(dirname(path), { recursive: true });
  appendFileSync(path, encode(stamps));
}

/** Adjusts the stamps after the bytes from `from` to `to` of a log have been replaced by `length` new bytes. */
export function spliceStamps(logFile: string, from: number, to: number, length: number): void {
  appendStamps(logFile);
  const reader = StampReader.open(logFile);
  if (reader === undefined) return;
  try {
    const all = Array.from({ length: reader.count }, (_, position) => reader.at(position));
    const firstDropped = all.find(({ size }) => size > from);
    const kept = [
      ...all.filter(({ size }) => size <= from),
      ...(firstDropped === undefined ? [] : [{ time: firstDropped.time, size: from + length }]),
      ...all.flatMap(({ time, size }) => (size > to ? [{ time, size: size - to + from + length }] : [])),
    ];
    writeFileSync(stampsFileOf(logFile), encode(kept));
  } finally {
    reader.close();
  }
}

/** When the byte at this offset of a log arrived, or undefined if it has no stamp. */
export function timeOfOffset(logFile: string, offset: number): number | undefined {
  appendStamps(logFile);
  const reader = StampReader.open(logFile);
  try {
    return reader?.timeOf(offset);
  } finally {
    reader?.close();
  }
}

/** Looks up stamps without reading all of them. */
export class StampReader {
  readonly count: number;
  readonly #file: number;
  readonly #blocks = new Map<number, string>();

  private constructor(file: number) {
    this.#file = file;
    this.count = Math.floor(fstatSync(file).size / RECORD_BYTES);
  }

  /** Undefined for a log without stamps. */
  static open(logFile: string): StampReader | undefined {
    const path = stampsFileOf(logFile);
    if (!existsSync(path)) return undefined;
    const reader = new StampReader(openSync(path, 'r'));
    if (reader.count > 0) return reader;
    reader.close();
    return undefined;
  }

  at(position: number): Stamp {
    const number = Math.floor(position / BLOCK_RECORDS);
    let block = this.#blocks.get(number);
    if (block === undefined) {
      const bytes = Buffer.alloc(BLOCK_RECORDS * RECORD_BYTES);
      readSync(this.#file, bytes, 0, bytes.length, number * bytes.length);
      this.#blocks.set(number, (block = bytes.toString('latin1')));
    }
    const start = (position % BLOCK_RECORDS) * RECORD_BYTES;
    const field = (from: number): number => Number(block.slice(from, from + DIGITS)) || 0;
    return { time: field(start), size: field(start + DIGITS + 1) };
  }

  /** The time by which the byte at this offset had arrived, or undefined if it arrived after the last stamp. */
  timeOf(offset: number): number | undefined {
    const position = this.#firstWhere(({ size }) => size > offset);
    return position < this.count ? this.at(position).time : undefined;
  }

  sizeAt(moment: number): number {
    const position = this.#firstWhere(({ time }) => time > moment);
    return position === 0 ? 0 : this.at(position - 1).size;
  }

  close(): void {
    closeSync(this.#file);
  }

  #firstWhere(holds: (stamp: Stamp) => boolean): number {
    let [low, high] = [0, this.count];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (holds(this.at(middle))) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
