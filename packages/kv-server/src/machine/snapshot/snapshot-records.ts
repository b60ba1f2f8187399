import { crc32 } from 'node:zlib';

import type { RecordPage } from '../keys/record-page.ts';

/** The error for a snapshot that is damaged, or that this state machine did not write. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
  readonly code = 'corrupt_snapshot';
  readonly retryable = false;

  constructor(message: string, options: { cause?: unknown } = {}) {
    super(`corrupt snapshot: ${message}`, options.cause === undefined ? undefined : { cause: options.cause });
  }
}

/*
 * A snapshot is a sequence of records. Version 1, which a cluster at feature level 1 writes, consists of:
 *
 * 1. a header in JSON, with the fields format, version, revision, logTime, lastIndex, settings, keys and sessions;
 * 2. every key;
 * 3. every session, followed by its answers;
 * 4. an end record, with the checksum (CRC-32) of everything before it.
 *
 * Version 2 adds the fields level, since, changes, marks, chosenLease, keepsOrder and leases to the header. The header
 * also holds the users (access) and the active alarms (alarms), if there are any. It is followed by:
 *
 * 1. all leases, each with its alias if it has one;
 * 2. the keys as they were at the revision `since`, and then all later changes in order, each with its lease;
 * 3. the sessions, each with the name of its owner.
 */
export const FORMAT = 'seaworthy-kv';
export const FORMAT_VERSION = 2;
export const RECORD = {
  header: 1,
  key: 2,
  session: 3,
  answer: 4,
  end: 5,
  lease: 6,
  leasedKey: 7,
  change: 8,
  inheritedLease: 9,
} as const;

/** A record consists of the length of its body (4 bytes, little-endian), its type (1 byte), and the body. */
export const RECORD_HEADER_BYTES = 5;
/** The size limit of a record. It exceeds the largest key and value that a server can be configured to accept. */
const MAX_RECORD_BYTES = 1_073_741_824;
/** A number is a float64, little-endian. */
export const NUMBER_BYTES = 8;

/** The spare capacity for the last record of a chunk. If that record is longer, the chunk has to be copied. */
const LAST_RECORD_BYTES = 1_024;

/** Writes records one after another into chunks. */
export class RecordWriter {
  readonly #chunkBytes: number;
  #chunk: Buffer;
  /** A view of `#chunk`. */
  #view: DataView;
  #at = 0;
  #checksum = 0;

  /** A chunk has `chunkBytes`, plus whatever its last record needs beyond that. */
  constructor(chunkBytes: number) {
    this.#chunkBytes = chunkBytes;
    this.#chunk = Buffer.allocUnsafeSlow(chunkBytes + LAST_RECORD_BYTES);
    this.#view = new DataView(this.#chunk.buffer);
  }

  /** Whether the chunk is large enough to be taken. */
  get isFull(): boolean {
    return this.#at >= this.#chunkBytes;
  }

  /** CRC-32 of all records so far. */
  get checksum(): number {
    return crc32(this.#chunk.subarray(0, this.#at), this.#checksum);
  }

  /** Adds a record whose body is `numbers` and then `bytes`. */
  add(type: number, numbers: readonly number[], bytes: Uint8Array): void {
    let at = this.#begin(type, numbers.length * NUMBER_BYTES + bytes.length);
    for (const number of numbers) at = this.#chunk.writeDoubleLE(number, at);
    this.#chunk.set(bytes, at);
    this.#at = at + bytes.length;
  }

  /** Begins a record whose body of `bodyBytes` follows in calls of {@link addText}, and may span many chunks. */
  beginText(type: number, bodyBytes: number): void {
    const at = this.#begin(type, 0);
    this.#view.setUint32(this.#at, bodyBytes, true);
    this.#at = at;
  }

  addText(text: string): void {
    this.#reserve(Buffer.byteLength(text));
    this.#at += this.#chunk.write(text, this.#at);
  }

  /**
   * Adds the key, value and history of a record directly from its page. No object is created, because there may be
   * millions of records.
   */
  addKey(type: number, page: RecordPage, offset: number): void {
    const hasLease = type !== RECORD.key;
    const bytes = page.contentBytesAt(offset);
    const numberBytes = (hasLease ? 5 : 4) * NUMBER_BYTES;
    const at = this.#begin(type, numberBytes + bytes);
    const view = this.#view;
    view.setFloat64(at, page.createRevisionAt(offset), true);
    view.setFloat64(at + NUMBER_BYTES, page.modRevisionAt(offset), true);
    view.setFloat64(at + 2 * NUMBER_BYTES, page.versionAt(offset), true);
    view.setFloat64(at + 3 * NUMBER_BYTES, page.keyLengthAt(offset), true);
    if (hasLease) view.setFloat64(at + 4 * NUMBER_BYTES, page.leaseAt(offset), true);
    page.copyContent(offset, this.#chunk, at + numberBytes);
    this.#at = at + numberBytes + bytes;
  }

  /** Returns the bytes added since the last call. */
  take(): Uint8Array {
    const taken = this.#chunk.subarray(0, this.#at);
    this.#checksum = crc32(taken, this.#checksum);
    this.#continueIn(Buffer.allocUnsafeSlow(this.#chunkBytes + LAST_RECORD_BYTES));
    this.#at = 0;
    return taken;
  }

  /** Reserves space for a record, writes its header, and returns the offset of its body. */
  #begin(type: number, bodyBytes: number): number {
    this.#reserve(RECORD_HEADER_BYTES + bodyBytes);
    this.#view.setUint32(this.#at, bodyBytes, true);
    this.#view.setUint8(this.#at + 4, type);
    return this.#at + RECORD_HEADER_BYTES;
  }

  #reserve(bytes: number): void {
    const needed = this.#at + bytes;
    if (needed <= this.#chunk.length) return;
    const larger = Buffer.allocUnsafeSlow(needed);
    larger.set(this.#chunk.subarray(0, this.#at));
    this.#continueIn(larger);
  }

  #continueIn(chunk: Buffer): void {
    this.#chunk = chunk;
    this.#view = new DataView(chunk.buffer);
  }
}

export interface SnapshotRecord {
  readonly type: number;
  readonly body: Buffer;
}

/** Cuts chunks of any size into records. */
export class RecordReader {
  #parts: Uint8Array[] = [];
  #bytes = 0;
  /**
   * The number of bytes that are needed before parsing can continue. Waiting for them keeps the time linear when a
   * large record arrives in small chunks.
   */
  #needed = RECORD_HEADER_BYTES;
  /**
   * The bytes that are being split into records, the offset of the current record in them, and the CRC-32 of all
   * records that came before these bytes.
   */
  #buffer: Buffer = Buffer.alloc(0);
  #at = 0;
  #checksum: number;

  /** `checksum` is the CRC-32 of the records that were read before the first chunk. */
  constructor(checksum = 0) {
    this.#checksum = checksum;
  }

  /**
   * The CRC-32 of all records before the record that {@link push} is yielding. It is computed on demand, because
   * updating it for each record would be slow.
   */
  get checksum(): number {
    return this.#at === 0 ? this.#checksum : crc32(this.#buffer.subarray(0, this.#at), this.#checksum);
  }

  *push(chunk: Uint8Array): Generator<SnapshotRecord, void, undefined> {
    this.#parts.push(chunk);
    this.#bytes += chunk.length;
    if (this.#bytes < this.#needed) return;
    const buffer = Buffer.concat(this.#parts);
    this.#buffer = buffer;
    for (;;) {
      const at = this.#at;
      this.#needed = RECORD_HEADER_BYTES;
      if (at + RECORD_HEADER_BYTES > buffer.length) break;
      const bodyBytes = buffer.readUInt32LE(at);
      if (bodyBytes > MAX_RECORD_BYTES) throw new SnapshotError(`a record claims ${bodyBytes} bytes`);
      const bodyStart = at + RECORD_HEADER_BYTES;
      const end = bodyStart + bodyBytes;
      this.#needed = RECORD_HEADER_BYTES + bodyBytes;
      if (end > buffer.length) break;
      yield { type: buffer[at + 4] as number, body: buffer.subarray(bodyStart, end) };
      this.#at = end;
    }
    this.#checksum = this.checksum;
    this.#bytes = buffer.length - this.#at;
    this.#parts = this.#bytes > 0 ? [buffer.subarray(this.#at)] : [];
    this.#at = 0;
  }

  /** Asserts that nothing is left over. */
  end(): void {
    if (this.#bytes > 0) throw new SnapshotError(`it ends with ${this.#bytes} bytes of an unfinished record`);
  }
}
