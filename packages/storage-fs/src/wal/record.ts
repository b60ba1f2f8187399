// The format of the records in a log segment, and how a reader treats them. Numbers are unsigned and little-endian, and
// checksums are CRC-32. Terms and indices have 64 bits.
//
// Records follow the header without gaps, aligned to 8 bytes. The first record of a segment is a _hard state_, which
// holds the node's term and vote.
//
//   at  bytes  content
//   0   4      checksum from byte 4 to the end of the payload; initial value: the salt of the segment
//   4   4      checksum of the previous record, or the chain start
//   8   4      length of the payload, in bytes
//   12  4      durable part: number of bytes of this file that were synced when this record was written
//   16  4      the lower 32 bits of the segment's sequence number
//   20  1      type: 1 entry, 2 hard state, 3 compact, 4 reset, 5 mark
//   21  1      kind of an entry: 0 noop, 1 command, 2 configuration; otherwise 0
//   22  2      zero
//   24         payload, then zeros up to the next multiple of eight
//
//   type        payload                                                  meaning
//   entry       term, index, data                                        replaces everything at and after its index
//   hard state  term, then the candidate voted for as UTF-8, or nothing  replaces term and vote
//   compact     term, index                                              removes everything up to this position, the
//                                                                        new base of the log
//   reset       term, index                                              removes the whole log; it continues after this
//                                                                        base
//   mark        nothing                                                  only records the durable part, in its header
//
// A reader follows the records. At the first invalid record of the last segment there are four cases:
//
// - Only zeros follow: the log ends here.
// - A valid record follows at any later offset that is a multiple of 8, and its durable part extends beyond the invalid
//   record's position. So the invalid record had been synced and was damaged later. The log is corrupt.
// - The watermark shows that more had been stored: bytes beyond this position, a later segment, or a later term or
//   vote. The end of the log was lost, and the log is corrupt.
// - Otherwise this is a torn write: the process or machine stopped while writing, and the disk may have kept any of the
//   sectors. The rest of the segment is overwritten with zeros and synced before anything else is written, so that no
//   stale record can follow a new one.
//
// In all other segments the records must be valid up to the record whose checksum is the chain start of the next
// segment. In every segment, including the last, the log is corrupt if a valid record does not contain the checksum of
// its predecessor. A user's value may contain a copy of log records. Such a copy cannot be mistaken for records,
// because each segment's checksums start from its own random salt.
//
// At each start, records that are not proven durable are written again and synced, followed by a record of the type
// mark. A mark is also written when the log is closed. Segments that hold nothing beyond the log's base are deleted,
// oldest first, and the directory is synced after each deletion. So entries up to the base may be missing, but no later
// entry may be.
import { crc32 } from 'node:zlib';

import type { Entry, EntryKind, HardState, LogIndex, LogPosition, Term } from '@seaworthy/core';
import { isNodeId } from '@seaworthy/core/internal';

import { align8, readUint53, writeUint53 } from './numbers.ts';

/** Every record begins with a header of this size, at a multiple of eight. */
export const RECORD_HEADER_BYTES = 24;
/** The term and the index, which precede an entry's data. */
export const ENTRY_PREFIX_BYTES = 16;
/** The longest data one entry may have. */
export const MAX_ENTRY_BYTES: number = 1 << 30;
/** A mark is a bare header. */
export const MARK_BYTES: number = align8(RECORD_HEADER_BYTES);

export type RecordType = 'entry' | 'hard-state' | 'compact' | 'reset' | 'mark';

const TYPES: readonly (RecordType | undefined)[] = [
  undefined,
  'entry',
  'hard-state',
  'compact',
  'reset',
  'mark',
];
const KINDS: readonly EntryKind[] = ['noop', 'command', 'configuration'];

/** The fields of a record's header, before the checksum has been verified. */
export interface RecordFrame {
  readonly type: RecordType;
  readonly kind: EntryKind;
  readonly checksum: number;
  /**
   * The checksum of the previous record. For the first record of a segment, it is the `chain` value of the segment's
   * header.
   */
  readonly previous: number;
  /** The length of the payload, in bytes, without padding. */
  readonly length: number;
  /** The part of this segment that was durable when the record was written, in bytes. */
  readonly durable: number;
}

/**
 * An entry within a record. Its data are copied only by {@link entry}, which must be called before the buffer is
 * reused.
 */
export class EntryRecord implements LogPosition {
  readonly type = 'entry';
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly #source: Buffer;
  readonly #from: number;
  readonly #to: number;

  constructor({ index, term }: LogPosition, kind: EntryKind, source: Buffer, from: number, to: number) {
    this.index = index;
    this.term = term;
    this.kind = kind;
    this.#source = source;
    this.#from = from;
    this.#to = to;
  }

  /** The length of the entry's data, in bytes. */
  get length(): number {
    return this.#to - this.#from;
  }

  /** Returns the entry with a copy of its data. */
  entry(): Entry {
    const data = Buffer.from(this.#source.subarray(this.#from, this.#to));
    return { index: this.index, term: this.term, kind: this.kind, data };
  }
}

/** The contents of one record. An entry refers to memory that is soon reused. */
export type LogRecord =
  | EntryRecord
  | { readonly type: 'hard-state'; readonly hardState: HardState }
  | { readonly type: 'compact' | 'reset'; readonly position: LogPosition }
  | { readonly type: 'mark' };

/** The values that tie each record to its segment. */
export interface SegmentSeal {
  /** The lower 32 bits of the segment's sequence number. */
  readonly sequence: number;
  /**
   * The random initial value of every checksum. It ensures that data which a client has crafted cannot be mistaken for
   * a record.
   */
  readonly salt: number;
}

/** The fields of a record's header, except for the checksum, which is computed last. */
export interface FrameFields {
  readonly type: RecordType;
  readonly kind?: EntryKind;
  readonly previous: number;
  readonly length: number;
  readonly durable: number;
}

export function recordBytes(payloadBytes: number): number {
  return RECORD_HEADER_BYTES + align8(payloadBytes);
}

export function writeFrame(target: Buffer, at: number, fields: FrameFields, seal: SegmentSeal): void {
  target.writeUInt32LE(fields.previous, at + 4);
  target.writeUInt32LE(fields.length, at + 8);
  target.writeUInt32LE(fields.durable, at + 12);
  target.writeUInt32LE(seal.sequence, at + 16);
  target.writeUInt8(TYPES.indexOf(fields.type), at + 20);
  target.writeUInt8(KINDS.indexOf(fields.kind ?? 'noop'), at + 21);
  target.writeUInt16LE(0, at + 22);
}

export function writePosition(target: Buffer, at: number, position: LogPosition): void {
  writeUint53(target, position.term, at);
  writeUint53(target, position.index, at + 8);
}

/**
 * Reads the header at `at`; null if it cannot be the header of a record of this segment. `end` is the segment's size.
 */
export function readFrame(
  source: Buffer,
  offset: number,
  at: number,
  end: number,
  seal: SegmentSeal,
): RecordFrame | null {
  const type = TYPES[source.readUInt8(offset + 20)];
  const kind = KINDS[source.readUInt8(offset + 21)];
  if (type === undefined || kind === undefined || source.readUInt16LE(offset + 22) !== 0) return null;
  if (source.readUInt32LE(offset + 16) !== seal.sequence) return null;
  const length = source.readUInt32LE(offset + 8);
  const durable = source.readUInt32LE(offset + 12);
  if (at + recordBytes(length) > end || durable > at) return null;
  const checksum = source.readUInt32LE(offset);
  return { type, kind, checksum, previous: source.readUInt32LE(offset + 4), length, durable };
}

/** Whether the record at `offset` is intact. `source` must contain the whole record. */
export function verifyRecord(source: Buffer, offset: number, frame: RecordFrame, seal: SegmentSeal): boolean {
  const end = offset + RECORD_HEADER_BYTES + frame.length;
  if (crc32(source.subarray(offset + 4, end), seal.salt) !== frame.checksum) return false;
  const behind = offset + recordBytes(frame.length);
  for (let at = end; at < behind; at++) if (source[at] !== 0) return false;
  return true;
}

/**
 * Decodes a verified record. Returns null if its contents are invalid. Since the checksum was correct, that indicates a
 * bug in the writer.
 */
export function decodeRecord(source: Buffer, offset: number, frame: RecordFrame): LogRecord | null {
  const from = offset + RECORD_HEADER_BYTES;
  switch (frame.type) {
    case 'entry':
      return decodeEntry(source, from, frame);
    case 'hard-state':
      return decodeHardState(source.subarray(from, from + frame.length));
    case 'compact':
    case 'reset': {
      const position = frame.length === ENTRY_PREFIX_BYTES ? readPosition(source, from) : null;
      return position === null ? null : { type: frame.type, position };
    }
    case 'mark':
      return frame.length === 0 ? { type: 'mark' } : null;
  }
}

function readPosition(source: Buffer, from: number): LogPosition | null {
  const term = readUint53(source, from);
  const index = readUint53(source, from + 8);
  return Number.isNaN(term) || Number.isNaN(index) ? null : ({ term, index } as LogPosition);
}

function decodeEntry(source: Buffer, from: number, { kind, length }: RecordFrame): EntryRecord | null {
  const position = length < ENTRY_PREFIX_BYTES ? null : readPosition(source, from);
  if (position === null || position.index === 0) return null;
  return new EntryRecord(position, kind, source, from + ENTRY_PREFIX_BYTES, from + length);
}

function decodeHardState(payload: Buffer): LogRecord | null {
  if (payload.byteLength < 8) return null;
  const term = readUint53(payload, 0);
  const votedFor = payload.toString('utf8', 8);
  if (Number.isNaN(term) || (votedFor !== '' && !isNodeId(votedFor))) return null;
  return {
    type: 'hard-state',
    hardState: { term, votedFor: votedFor === '' ? null : votedFor } as HardState,
  };
}
