// The format of the entries that a replica writes into the log. Numbers are little-endian. `format.ts` specifies the
// first three bytes.
//
// Byte 3 is the type, and its fields follow. `session-policy.ts` explains the fields `sequence`, `floor` and `after`. A
// _stamp_ is a reading of a member's clock. A _digest_ is a checksum by which members compare their states.
//
//   type  entry          fields
//   1     command        stamp, session (f64), sequence (u32), floor (u32), after (u32), the command
//   2     open session   1 if a replica opens it for itself, else 0 (u8); from format 2 on, the time (f64).
//   3     clock          stamp, 1 for a request or 0 for an answer (u8)
//   4     level          the new level (u32)
//   5     digest         any bytes. Every member captures its digest here. If the first byte is 1, the member first
//                        restarts the checksum `results` (see `snapshot.ts`).
//   6     format         the new format (u8)
//   7     close session  the session (f64); from format 2 on
//
// The command is JSON in UTF-8, or the user's bytes. A stamp has three fields: the time in milliseconds (f64), the
// checksum of the member's name (u32), and a flag (u8) that is 1 if that member is the only voter. Checksums are 32-bit
// FNV-1a, computed over the data followed by the length of the data.
import type { Entry } from '@seaworthy/core';

import type { SessionKey } from '../sessions/deduplicate.ts';
import { unknown, unreadable, whyUnreadable, writePrefix, type MachineKind } from './format.ts';
import type { Stamp } from './log-clock.ts';

/**
 * A user's command. If `after` is set, the command runs only after the command with that sequence number in its
 * session.
 */
export interface CommandEntry extends SessionKey {
  readonly type: 'command';
  readonly stamp: Stamp;
  readonly after: number;
  readonly payload: Uint8Array;
}

/** An entry that a replica writes into the log. */
export type ReplicaEntry =
  | CommandEntry
  | { readonly type: 'open-session'; readonly isInternal: boolean; readonly time?: number | undefined }
  | { readonly type: 'close-session'; readonly session: number }
  | { readonly type: 'format'; readonly format: number }
  | { readonly type: 'clock'; readonly stamp: Stamp; readonly isRequest: boolean }
  | { readonly type: 'level'; readonly level: number }
  | { readonly type: 'digest'; readonly payload: Uint8Array };

const TYPES = {
  command: 1,
  'open-session': 2,
  clock: 3,
  level: 4,
  digest: 5,
  format: 6,
  'close-session': 7,
} as const;
/** The length in bytes of each type of entry, without its payload. */
const LENGTHS = {
  command: 37,
  'open-session': 5,
  clock: 18,
  level: 8,
  digest: 4,
  format: 5,
  'close-session': 12,
} as const;
/** From format 2 on, an entry that opens a session ends with the time. */
const TIME_BYTES = 8;

export function encodeEntry(kind: MachineKind, entry: ReplicaEntry): Uint8Array {
  const length = LENGTHS[entry.type];
  const bytes = Buffer.allocUnsafe(length + extraBytesOf(entry));
  writePrefix(bytes, kind);
  bytes[3] = TYPES[entry.type];
  switch (entry.type) {
    case 'command':
      writeStamp(bytes, entry.stamp);
      bytes.writeDoubleLE(entry.session, 17);
      bytes.writeUInt32LE(entry.sequence, 25);
      bytes.writeUInt32LE(entry.floor, 29);
      bytes.writeUInt32LE(entry.after, 33);
      bytes.set(entry.payload, length);
      break;
    case 'open-session':
      bytes[4] = Number(entry.isInternal);
      if (entry.time !== undefined) bytes.writeDoubleLE(entry.time, length);
      break;
    case 'close-session':
      bytes.writeDoubleLE(entry.session, 4);
      break;
    case 'format':
      bytes[4] = entry.format;
      break;
    case 'clock':
      writeStamp(bytes, entry.stamp);
      bytes[17] = Number(entry.isRequest);
      break;
    case 'level':
      bytes.writeUInt32LE(entry.level, 4);
      break;
    case 'digest':
      bytes.set(entry.payload, length);
  }
  return bytes;
}

function extraBytesOf(entry: ReplicaEntry): number {
  if ('payload' in entry) return entry.payload.length;
  return entry.type === 'open-session' && entry.time !== undefined ? TIME_BYTES : 0;
}

/** Throws `unreadable_data` for anything that {@link encodeEntry} does not write for this kind. */
export function decodeEntry(kind: MachineKind, { index, data }: Entry): ReplicaEntry {
  const why = whyUnreadable(data, kind);
  const entry = why === null ? read(asBuffer(data)) : null;
  if (entry !== null) return entry;
  throw unreadable(`entry ${index} of the log`, why ?? unknown(`type ${data[3]} with ${data.length} bytes`));
}

export function isCommandEntry({ kind, data }: Entry): boolean {
  return kind === 'command' && data[3] === TYPES.command;
}

export function isDigestEntry({ kind, data }: Entry): boolean {
  return kind === 'command' && data[3] === TYPES.digest;
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

function read(bytes: Buffer): ReplicaEntry | null {
  const { length, 3: type } = bytes;
  if (type === TYPES.command && length >= LENGTHS.command)
    return {
      type: 'command',
      stamp: readStamp(bytes),
      session: bytes.readDoubleLE(17),
      sequence: bytes.readUInt32LE(25),
      floor: bytes.readUInt32LE(29),
      after: bytes.readUInt32LE(33),
      payload: bytes.subarray(LENGTHS.command),
    };
  if (type === TYPES['open-session'] && length === LENGTHS['open-session'])
    return { type: 'open-session', isInternal: bytes[4] === 1 };
  if (type === TYPES['open-session'] && length === LENGTHS['open-session'] + TIME_BYTES)
    return { type: 'open-session', isInternal: bytes[4] === 1, time: bytes.readDoubleLE(5) };
  if (type === TYPES['close-session'] && length === LENGTHS['close-session'])
    return { type: 'close-session', session: bytes.readDoubleLE(4) };
  if (type === TYPES.format && length === LENGTHS.format)
    return { type: 'format', format: bytes.readUInt8(4) };
  if (type === TYPES.clock && length === LENGTHS.clock)
    return { type: 'clock', stamp: readStamp(bytes), isRequest: bytes[17] === 1 };
  if (type === TYPES.level && length === LENGTHS.level)
    return { type: 'level', level: bytes.readUInt32LE(4) };
  return type === TYPES.digest ? { type: 'digest', payload: bytes.subarray(LENGTHS.digest) } : null;
}

function writeStamp(bytes: Buffer, { time, member, isAlone }: Stamp): void {
  bytes.writeDoubleLE(time, 4);
  bytes.writeUInt32LE(member, 12);
  bytes[16] = Number(isAlone);
}

function readStamp(bytes: Buffer): Stamp {
  return { time: bytes.readDoubleLE(4), member: bytes.readUInt32LE(12), isAlone: bytes[16] === 1 };
}
