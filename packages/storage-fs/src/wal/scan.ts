import { StorageError } from '../errors.ts';
import { isZero } from './numbers.ts';
import {
  decodeRecord,
  readFrame,
  RECORD_HEADER_BYTES,
  recordBytes,
  verifyRecord,
  type LogRecord,
  type RecordFrame,
  type SegmentSeal,
} from './record.ts';
import { HEADER_BYTES } from './segment-header.ts';
import type { SegmentReader } from './segment-reader.ts';

/** How far a segment's records reach. */
export interface Scan {
  /** Where the last good record ends, in bytes. */
  readonly end: number;
  /** The checksum of the last good record. */
  readonly chain: number;
  /** The part of the segment that its records prove to have been durable, in bytes. */
  readonly proven: number;
  /** Whether the last valid record is a mark, which proves that all records before it were durable. */
  readonly marked: boolean;
}

/** Where a {@link SegmentScan} begins and ends, in bytes. */
interface ScanRange {
  /** The start of a record. Default: right after the header. */
  readonly from?: number;
  /** The offset at which the scan ends. By default, it ends at the first invalid record. */
  readonly until?: number;
  /** The checksum of the record before the range. Null if it is unknown. */
  readonly chain: number | null;
}

/** Reads record after record, up to the first invalid one. */
export class SegmentScan implements Scan {
  readonly #reader: SegmentReader;
  readonly #seal: SegmentSeal;
  #until: number;
  #chain: number | null;
  #end: number;
  #proven = 0;
  #marked = false;

  constructor(
    reader: SegmentReader,
    seal: SegmentSeal,
    { from = HEADER_BYTES, until = Infinity, chain }: ScanRange,
  ) {
    this.#reader = reader;
    this.#seal = seal;
    this.#end = from;
    this.#until = until;
    this.#chain = chain;
  }

  get end(): number {
    return this.#end;
  }

  get chain(): number {
    return this.#chain ?? 0;
  }

  get proven(): number {
    return this.#proven;
  }

  get marked(): boolean {
    return this.#marked;
  }

  /**
   * Continues the scan, and passes each record and its offset to `onRecord` before advancing. If `onRecord` throws, the
   * scan stays before that record. Fails with `corrupt_log` if a valid record does not follow its predecessor.
   */
  async run(onRecord: (record: LogRecord, at: number) => void): Promise<Scan> {
    for (;;) {
      // Records in memory are processed synchronously, because a promise per record would cost more than all the other
      // work.
      const missing = this.#takeFromWindow(onRecord);
      if (missing === 0) return this;
      const found = await this.#reader.read(this.#end, missing);
      if (found.byteLength < missing) return this;
    }
  }

  /** Ends the scan after the current record. */
  stop(): void {
    this.#until = 0;
  }

  /**
   * Processes the records that are in memory. Returns how many bytes are needed to continue, or 0 if the scan has
   * ended.
   */
  #takeFromWindow(onRecord: (record: LogRecord, at: number) => void): number {
    const { window, start, size } = this.#reader;
    while (this.#end < this.#until) {
      const at = this.#end;
      const offset = at - start;
      if (at + RECORD_HEADER_BYTES > size) return 0;
      if (offset < 0 || offset + RECORD_HEADER_BYTES > window.byteLength) return RECORD_HEADER_BYTES;
      const frame = readFrame(window, offset, at, size, this.#seal);
      if (frame === null) return 0;
      const bytes = recordBytes(frame.length);
      if (offset + bytes > window.byteLength) return bytes;
      if (!verifyRecord(window, offset, frame, this.#seal)) return 0;
      onRecord(this.#decode(window, offset, frame), at);
      this.#end = at + bytes;
      this.#chain = frame.checksum;
      this.#proven = frame.durable;
      this.#marked = frame.type === 'mark';
    }
    return 0;
  }

  #decode(window: Buffer, offset: number, frame: RecordFrame): LogRecord {
    if (this.#chain !== null && frame.previous !== this.#chain)
      throw corrupt(this.#reader, this.#end, 'does not follow the record before it');
    const record = decodeRecord(window, offset, frame);
    if (record === null)
      throw corrupt(this.#reader, this.#end, 'is invalid although its checksum is correct');
    return record;
  }
}

function corrupt(reader: SegmentReader, at: number, what: string): StorageError {
  const { path } = reader;
  return new StorageError('corrupt_log', `${path} is corrupt: the record at byte ${at} ${what}`, { path });
}

/**
 * Returns the record at `at`, its size, and the number of bytes that were durable when it was written. Returns null if
 * no valid record begins at that offset.
 */
export async function recordAt(
  reader: SegmentReader,
  at: number,
  seal: SegmentSeal,
): Promise<{ readonly record: LogRecord; readonly bytes: number; readonly durable: number } | null> {
  let record: LogRecord | null = null;
  const scan = new SegmentScan(reader, seal, { from: at, chain: null });
  await scan.run((found) => {
    record = found;
    scan.stop();
  });
  return record === null ? null : { record, bytes: scan.end - at, durable: scan.proven };
}

/** The data after the last valid record of the last segment. */
export interface Tail {
  /** The offset after the last non-zero byte. If the tail is blank, this is the end of the records. */
  readonly dirtyEnd: number;
}

const STEP_BYTES = 256 * 1024;

/**
 * Distinguishes a torn tail from corruption (FAST '18, "Protocol-Aware Recovery", §3.3.1). Each record states how many
 * bytes of the segment had been synced when it was written. If a later record shows that a sync covered the invalid
 * record at `scan.end`, the invalid record was acknowledged, and the log is corrupt. Later records from the same
 * unfinished write prove nothing, because a disk may keep any part of that write.
 */
export async function examineTail(reader: SegmentReader, seal: SegmentSeal, scan: Scan): Promise<Tail> {
  let dirtyEnd = scan.end;
  for (let at = scan.end; at < reader.size; at += STEP_BYTES) {
    // The blocks overlap, so that a header which crosses their boundary is read whole.
    const block = await reader.read(at, Math.min(STEP_BYTES + RECORD_HEADER_BYTES, reader.size - at));
    if (isZero(block)) continue;
    dirtyEnd = at + lastNonZero(block) + 1;
    for (const candidate of witnesses(block, at, scan.end, reader.size, seal))
      if ((await recordAt(reader, candidate, seal)) !== null)
        throw corrupt(
          reader,
          scan.end,
          `is damaged: the record at byte ${candidate} proves that it was durable`,
        );
  }
  return { dirtyEnd };
}

/** The offsets of the headers in `block` which claim that bytes beyond `end` were durable. */
function witnesses(block: Buffer, start: number, end: number, size: number, seal: SegmentSeal): number[] {
  const found: number[] = [];
  for (let offset = 0; offset + RECORD_HEADER_BYTES <= block.byteLength; offset += 8) {
    const at = start + offset;
    const durable = block.readUInt32LE(offset + 12);
    if (durable <= end || durable > at) continue;
    if (readFrame(block, offset, at, size, seal) !== null) found.push(at);
  }
  return found;
}

function lastNonZero(block: Buffer): number {
  let at = block.byteLength - 1;
  while (at > 0 && block[at] === 0) at--;
  return at;
}
