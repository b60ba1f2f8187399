// The file `identity` names the cluster and the node of a data directory, in three lines of UTF-8:
//
//     seaworthy storage format 1
//     {"clusterId":"harbour","nodeId":"n1"}
//     crc32 bbe109f4
//
// The checksum, in hexadecimal, covers the first two lines. The first line has the same structure in every format, and
// a reader that does not know the format's number reads no further. The file is written in the same way as the note.

import { crc32 } from 'node:zlib';

import { isNodeId } from '@seaworthy/core/internal';

import { StorageError, unknownFormat } from './errors.ts';
import type { FileSystem } from './file-system/file-system.ts';
import { readWhole, replaceFile } from './file-system/whole-files.ts';

/** The cluster and the node that a data directory belongs to. */
export interface StorageIdentity {
  readonly clusterId: string;
  readonly nodeId: string;
}

/** The version of the directory's layout. */
export const STORAGE_FORMAT = 1;
/** The longest cluster id, in bytes of UTF-8. */
export const MAX_CLUSTER_ID_BYTES = 128;

const FIRST_LINE = /^seaworthy storage format ([1-9][0-9]{0,8})$/;

/** Says whether `value` may name a cluster: 1 to 128 bytes of visible text. */
export function isClusterId(value: string): boolean {
  return /^[^\s\p{C}]+$/u.test(value) && Buffer.byteLength(value) <= MAX_CLUSTER_ID_BYTES;
}

function encodeIdentity(identity: StorageIdentity): Buffer {
  const { clusterId, nodeId } = identity;
  const body = `seaworthy storage format ${STORAGE_FORMAT}\n${JSON.stringify({ clusterId, nodeId })}\n`;
  return Buffer.from(`${body}crc32 ${crc32(body).toString(16).padStart(8, '0')}\n`);
}

/** Reads the identity file, or returns null if it does not exist. Fails with `unknown_format` or `corrupt_identity`. */
export async function readIdentity(fileSystem: FileSystem, path: string): Promise<StorageIdentity | null> {
  const bytes = await readWhole(fileSystem, path);
  return bytes === null ? null : decodeIdentity(bytes, path);
}

export async function writeIdentity(
  fileSystem: FileSystem,
  path: string,
  identity: StorageIdentity,
): Promise<void> {
  await replaceFile(fileSystem, path, encodeIdentity(identity));
}

function decodeIdentity(bytes: Buffer, path: string): StorageIdentity {
  const [first = '', json = '', ...rest] = bytes.toString('utf8').split('\n');
  const format = Number(FIRST_LINE.exec(first)?.[1] ?? 0);
  // Only the first line has the same layout in every format, so the format number is trusted without verifying the
  // checksum.
  if (format > STORAGE_FORMAT) throw unknownFormat(path, format, STORAGE_FORMAT);
  const identity = parseIdentity(json);
  if (rest.length === 0 || identity === null || !bytes.equals(encodeIdentity(identity)))
    throw new StorageError('corrupt_identity', `${path} is corrupt: its checksum differs`, {
      path,
    });
  return identity;
}

function parseIdentity(json: string): StorageIdentity | null {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch {
    return null;
  }
  if (typeof value !== 'object' || value === null) return null;
  const { clusterId, nodeId } = value as Record<string, unknown>;
  if (typeof clusterId !== 'string' || typeof nodeId !== 'string') return null;
  return isClusterId(clusterId) && isNodeId(nodeId) ? { clusterId, nodeId } : null;
}

/** Fails with `wrong_cluster` or `wrong_node` unless the identity that was found at `path` is the expected identity. */
export function assertIdentity(found: StorageIdentity, expected: StorageIdentity, path: string): void {
  if (found.clusterId !== expected.clusterId)
    throw new StorageError(
      'wrong_cluster',
      `${path} belongs to cluster ${JSON.stringify(found.clusterId)}, expected ${JSON.stringify(expected.clusterId)}`,
      { path },
    );
  if (found.nodeId !== expected.nodeId)
    throw new StorageError(
      'wrong_node',
      `${path} belongs to node ${JSON.stringify(found.nodeId)}, expected ${JSON.stringify(expected.nodeId)}`,
      { path },
    );
}
