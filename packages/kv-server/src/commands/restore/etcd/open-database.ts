import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';

import { BoltFile } from './bolt-file.ts';
import { readMetas } from './bolt-meta.ts';
import { damaged, EtcdSnapshotError } from './etcd-snapshot-error.ts';
import type { Findings } from './findings.ts';

/** `etcdctl snapshot save` appends the SHA-256 of the database, whose size is a multiple of a block. */
const HASH_BYTES = 32;
const BLOCK_BYTES = 512;
const CHUNK_BYTES = 1_048_576;
/** Every etcd creates these buckets at its first start. */
const BUCKETS: readonly string[] = ['key', 'meta', 'lease', 'auth', 'authUsers', 'authRoles'];

/** Checks the hash and the meta pages of etcd's database, and opens it. Throws {@link EtcdSnapshotError}. */
export async function openDatabase(
  file: FileHandle,
  needsHash: boolean,
  findings: Findings,
): Promise<BoltFile> {
  const { size } = await file.stat();
  const [meta, older] = readMetas(file.fd);
  if (meta === undefined) throw damaged('neither of its meta pages is valid');
  const expected = meta.pages * meta.pageBytes;
  if (size < expected) throw damaged(`it is cut off after ${size} of ${expected} bytes`);
  const database = new BoltFile(file.fd, meta);
  if (size % BLOCK_BYTES === HASH_BYTES) {
    if (!(await hasRightHash(file, size - HASH_BYTES))) throw damaged('its SHA-256 differs');
  } else if (needsHash && database.has('key')) {
    throw new EtcdSnapshotError(
      "etcd's database does not end with a SHA-256, so damage could go unnoticed. " +
        'Use `etcdctl snapshot save`, or `seaworthy-server restore --skip-hash-check` for a copy of member/snap/db',
    );
  } else {
    findings.warn(
      'the file has no SHA-256, so damage to keys and values goes unnoticed; ' +
        'unless etcd was stopped cleanly, it also lacks the last writes, which are only in its WAL',
    );
  }
  if (older === undefined) findings.warn('one meta page is damaged, so the last writes may be missing');
  const missing = BUCKETS.filter((bucket) => !database.has(bucket));
  if (missing.length > 0)
    throw new EtcdSnapshotError(
      `this bbolt file is damaged, or is not etcd's: it lacks the buckets ${missing.join(', ')}`,
    );
  return database;
}

async function hasRightHash(file: FileHandle, contentBytes: number): Promise<boolean> {
  const hash = createHash('sha256');
  const chunk = Buffer.alloc(CHUNK_BYTES);
  for (let at = 0; at < contentBytes;) {
    const { bytesRead } = await file.read(chunk, 0, Math.min(CHUNK_BYTES, contentBytes - at), at);
    if (bytesRead === 0) return false;
    hash.update(chunk.subarray(0, bytesRead));
    at += bytesRead;
  }
  await file.read(chunk, 0, HASH_BYTES, contentBytes);
  return hash.digest().equals(chunk.subarray(0, HASH_BYTES));
}
