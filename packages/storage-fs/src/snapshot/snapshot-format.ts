// The format of a snapshot file. Numbers are unsigned and little-endian, and checksums are CRC-32. The file begins with
// a header:
//
//   bytes  content
//   8      `SEAWSNP\n`
//   4      format: 2
//   4      length of the JSON
//          JSON: `{"clusterId":…,"index":…,"term":…,"id":…,"configuration":{…}}`
//   4      checksum of everything so far
//
// Then chunks of 1 to 262,144 bytes:
//
//   bytes  content
//   4      length of the data
//   4      checksum of the length and the data, continuing the checksum before it
//          data
//
// Then the footer, which ends the file:
//
//   bytes  content
//   4      zero
//   4      number of chunks
//   8      number of bytes in them
//   4      checksum of the footer so far, continuing that of the last chunk
//
// All chunks except the last have 262,144 bytes. The fields of the JSON are in the order shown above. The configuration
// is a `Configuration` of `@seaworthy/core`, and its fields are in the order `voters`, `learners`, `outgoing`,
// `target`, `addresses`. A new snapshot replaces an older one at the same position.
//
// `receiving.part` is the beginning of such a file: a header and complete chunks. The transfer is only resumed if the
// new snapshot has exactly the same header; otherwise the file is started again. On resume, the valid chunks are
// written again in place, because a failed sync may have lost them without an error. The rest of the file is truncated.
// When the footer is written and synced, the file gets its final name.
import { crc32 } from 'node:zlib';

import type { SnapshotMeta } from '@seaworthy/core';
import { isSnapshotId, whyNoConfiguration } from '@seaworthy/core/internal';

import { StorageError, unknownFormat } from '../errors.ts';
import { readUint53, writeUint53 } from '../wal/numbers.ts';

const MAGIC = Buffer.from('SEAWSNP\n', 'latin1');
const FORMAT = 2;

/** The size of the preamble: the magic bytes, the format number and the length of the metadata that follow. */
export const PREAMBLE_BYTES = 16;
/** The length and the checksum that precede each chunk's data. */
export const CHUNK_HEADER_BYTES = 8;
/** The maximum size of a chunk's data. */
export const CHUNK_BYTES: number = 256 * 1024;
/** The footer after the last chunk: a length of zero, the number of chunks, the number of bytes and a checksum. */
export const FOOTER_BYTES = 20;
const MAX_META_BYTES = 1 << 20;

const NAME = /^([0-9a-f]{16})-([0-9a-f]{16})\.snap$/;

/** The file name of a snapshot. The names sort in the same order as the snapshots. */
export function snapshotName(meta: { readonly index: number; readonly term: number }): string {
  return `${hex(meta.index)}-${hex(meta.term)}.snap`;
}

export function isSnapshotName(name: string): boolean {
  return NAME.test(name);
}

function hex(value: number): string {
  return value.toString(16).padStart(16, '0');
}

/**
 * Encodes the header and returns it with its checksum. Each later checksum in the file is seeded with the previous
 * checksum.
 */
export function encodeSnapshotHeader(
  clusterId: string,
  meta: SnapshotMeta,
): { bytes: Buffer; checksum: number } {
  const { index, term, id } = meta;
  const { voters, learners, outgoing, addresses, target: wanted } = meta.configuration;
  // The fields have a fixed order, whatever their order in a message, so that a snapshot always has the same header.
  const target = wanted === null ? null : { voters: wanted.voters, learners: wanted.learners };
  const configuration = { voters, learners, outgoing, target, addresses };
  const json = Buffer.from(JSON.stringify({ clusterId, index, term, id, configuration }));
  const bytes = Buffer.alloc(PREAMBLE_BYTES + json.byteLength + 4);
  MAGIC.copy(bytes, 0);
  bytes.writeUInt32LE(FORMAT, 8);
  bytes.writeUInt32LE(json.byteLength, 12);
  json.copy(bytes, PREAMBLE_BYTES);
  const checksum = crc32(bytes.subarray(0, -4));
  bytes.writeUInt32LE(checksum, bytes.byteLength - 4);
  return { bytes, checksum };
}

/** The length of the whole header in bytes, as given by its first {@link PREAMBLE_BYTES}. */
export function snapshotHeaderBytes(preamble: Buffer, path: string): number {
  if (preamble.byteLength < PREAMBLE_BYTES || !preamble.subarray(0, 8).equals(MAGIC))
    throw corruptSnapshot(path, 'it does not start like a snapshot');
  const format = preamble.readUInt32LE(8);
  if (format !== FORMAT) throw unknownFormat(path, format, FORMAT);
  const length = preamble.readUInt32LE(12);
  if (length > MAX_META_BYTES) throw corruptSnapshot(path, `its header claims ${length} bytes`);
  return PREAMBLE_BYTES + length + 4;
}

/** Reads a whole header. */
export function decodeSnapshotHeader(
  bytes: Buffer,
  path: string,
): { clusterId: string; meta: SnapshotMeta; checksum: number } {
  const checksum = crc32(bytes.subarray(0, -4));
  if (bytes.readUInt32LE(bytes.byteLength - 4) !== checksum)
    throw corruptSnapshot(path, 'its header does not match its checksum');
  const value: unknown = JSON.parse(bytes.toString('utf8', PREAMBLE_BYTES, bytes.byteLength - 4));
  const { clusterId, ...meta } = value as { clusterId: unknown } & SnapshotMeta;
  const wrong = wrongMeta(meta);
  if (wrong !== null || typeof clusterId !== 'string')
    throw corruptSnapshot(path, `its header has no ${wrong ?? 'cluster id'}`);
  return { clusterId, meta, checksum };
}

/** Names the field of `meta` that is missing or invalid; null if `meta` is valid. */
export function wrongMeta(meta: SnapshotMeta): string | null {
  if (!isWhole(meta.index)) return 'whole index';
  if (!isWhole(meta.term)) return 'whole term';
  if (typeof meta.id !== 'string' || !isSnapshotId(meta.id)) return 'id';
  const wrong = whyNoConfiguration(meta.configuration);
  return wrong === null ? null : `configuration: ${wrong}`;
}

function isWhole(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

export function encodeChunkHeader(data: Uint8Array, previous: number): { bytes: Buffer; checksum: number } {
  const bytes = Buffer.alloc(CHUNK_HEADER_BYTES);
  bytes.writeUInt32LE(data.byteLength, 0);
  const checksum = chunkChecksum(bytes, data, previous);
  bytes.writeUInt32LE(checksum, 4);
  return { bytes, checksum };
}

/** The checksum of a chunk's length and data, seeded with the `previous` checksum. */
export function chunkChecksum(header: Buffer, data: Uint8Array, previous: number): number {
  return crc32(data, crc32(header.subarray(0, 4), previous));
}

/** The totals that a snapshot's footer records. */
export interface SnapshotTotals {
  readonly chunks: number;
  readonly bytes: number;
  /** The checksum of the last chunk, which also covers all earlier chunks. */
  readonly checksum: number;
}

export function encodeSnapshotFooter(totals: SnapshotTotals): Buffer {
  const bytes = Buffer.alloc(FOOTER_BYTES);
  bytes.writeUInt32LE(totals.chunks, 4);
  writeUint53(bytes, totals.bytes, 8);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, -4), totals.checksum), FOOTER_BYTES - 4);
  return bytes;
}

export function checkSnapshotFooter(bytes: Buffer, totals: SnapshotTotals, path: string): void {
  if (bytes.byteLength < FOOTER_BYTES) throw corruptSnapshot(path, 'it ends early');
  if (bytes.readUInt32LE(FOOTER_BYTES - 4) !== crc32(bytes.subarray(0, -4), totals.checksum))
    throw corruptSnapshot(path, 'its footer does not match its checksum');
  if (bytes.readUInt32LE(4) !== totals.chunks || readUint53(bytes, 8) !== totals.bytes)
    throw corruptSnapshot(path, 'its size does not match its footer');
}

export function corruptSnapshot(path: string, what: string): StorageError {
  return new StorageError('corrupt_snapshot', `snapshot ${path} is corrupt: ${what}`, { path });
}
