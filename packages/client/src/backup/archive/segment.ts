/*
 * The format of a segment, which is a piece of an archive's log:
 *
 *   "seaworthy-archive 1\n"
 *   one byte: 1 if the content is encrypted, otherwise 0
 *   if encrypted: a salt (16 bytes) and a random nonce (12 bytes)
 *   the content: a JSON header line, then for each entry its length (4 bytes, little-endian) and its bytes
 *   if encrypted: the tag of AES-256-GCM (16 bytes), which also covers everything before the content
 *   the SHA-256 of all of the above
 *
 * The checksum tells damage from a wrong key, so every later version must end with it too. Each segment names its salt
 * and its cluster, so that no single object is needed to read all the others.
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto';

import { BackupError } from '../backup-error.ts';
import { deriveKey } from '../backup-header.ts';
import type { BackupKey } from '../backup-types.ts';

const MAGIC = 'seaworthy-archive 1\n';
const SALT_BYTES = 16;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const DIGEST_BYTES = 32;
const LENGTH_BYTES = 4;

/** The next `count` entries were each written in a second from `from` to `to`. Seconds count from 1970. */
export type TimeSpan = readonly [count: number, from: number, to: number];

/** Consecutive segments between which the log has no gap, and the clock did not go back. */
export interface Run {
  /** The number of its first segment, which has no entries. */
  readonly first: number;
  readonly cause: 'start' | 'gap' | 'clock';
  /** The first second whose state the run knows. */
  readonly from: number;
  /** The index after which the log is complete. A base must have reached it to be of use for this run. */
  readonly since: number;
  /** Seconds over which the clock was seen to jump, so that it has not shown them in this run. */
  readonly skipped?: readonly [first: number, last: number];
}

export interface SegmentHeader {
  readonly cluster: string;
  readonly identity: string;
  /** Whether the line began with a restore or a recovery, and not with an empty cluster or with disks that went back. */
  readonly isSuccessor: boolean;
  /** The second at which the line began. */
  readonly began: number;
  readonly number: number;
  readonly run: Run;
  /** The segment has the entries with an index above `after`, up to `last`. */
  readonly after: number;
  readonly last: number;
  /** Recognises the entry at `last` in the cluster's log. Null if that entry was compacted. */
  readonly fingerprint: string | null;
  readonly times: readonly TimeSpan[];
  /** No later entry of the run was written before this second. */
  readonly until: number;
  /** The revision that the cluster had at an index, which is as close to `last` as the archiver knew one. */
  readonly reached: { readonly index: number; readonly revision: number };
  /** What it costs to replay the line's log up to here, roughly in bytes. */
  readonly weight: number;
}

export interface Segment {
  readonly header: SegmentHeader;
  readonly data: Buffer;
}

/** An archive cannot be used with this key, or by this release. Unlike damage, that concerns all its objects. */
export class UnreadableArchiveError extends BackupError {}

/** @internal Encodes log entries behind `head`. Null stands for an entry of Raft itself, which the store does not apply. */
export function encodeEntries(
  head: Uint8Array,
  commands: readonly (Uint8Array | null)[],
): Buffer<ArrayBuffer> {
  const data = Buffer.allocUnsafe(
    commands.reduce((sum, each) => sum + LENGTH_BYTES + (each?.length ?? 0), head.length),
  );
  data.set(head);
  let at = head.length;
  for (const command of commands) {
    at = data.writeUInt32LE(command?.length ?? 0, at);
    if (command !== null) data.set(command, at);
    at += command?.length ?? 0;
  }
  return data;
}

export interface ArchivedEntry {
  readonly index: number;
  /** Empty for an entry of Raft itself. */
  readonly data: Buffer;
  /** The entry was written in a second from `from` to `to`. They differ if its leader could not be asked. */
  readonly from: number;
  readonly to: number;
}

/** @internal */
export function* entriesOf({ header, data }: Segment): Generator<ArchivedEntry, void, undefined> {
  let [index, at] = [header.after, 0];
  for (const [count, from, to] of header.times)
    for (let left = count; left > 0; left--) {
      const start = at + LENGTH_BYTES;
      at = start + data.readUInt32LE(at);
      yield { index: ++index, data: data.subarray(start, at), from, to };
    }
  if (index !== header.last || at !== data.length)
    throw new Error(`the entries of segment ${header.number} do not match its header`);
}

/** Encodes and decodes the segments of one archive. */
export class SegmentCodec {
  readonly #key: BackupKey | null;
  /** The derived keys by their salts. Deriving is slow on purpose, so new segments reuse the first salt. */
  readonly #derived = new Map<string, Buffer>();

  constructor(key: BackupKey | null) {
    this.#key = key;
  }

  encode(header: SegmentHeader, data: readonly Uint8Array[]): Buffer {
    const content = [Buffer.from(`${JSON.stringify(header)}\n`), ...data];
    const start = Buffer.from(MAGIC + (this.#key === null ? '\0' : '\x01'));
    const parts = this.#key === null ? [start, ...content] : this.#encrypt(this.#key, start, content);
    const hash = createHash('sha256');
    for (const part of parts) hash.update(part);
    return Buffer.concat([...parts, hash.digest()]);
  }

  /** Returns null if the bytes are damaged. Throws {@link UnreadableArchiveError}. */
  decode(bytes: Buffer): Segment | null {
    const body = bytes.subarray(0, -DIGEST_BYTES);
    if (!createHash('sha256').update(body).digest().equals(bytes.subarray(-DIGEST_BYTES))) return null;
    if (body.toString('latin1', 0, MAGIC.length) !== MAGIC)
      throw new UnreadableArchiveError('the archive was written by a later release; use that release');
    const isEncrypted = body[MAGIC.length] === 1;
    if (isEncrypted && this.#key === null)
      throw new UnreadableArchiveError('the archive is encrypted, and no key was given');
    if (!isEncrypted && this.#key !== null)
      throw new UnreadableArchiveError('the archive is not encrypted, but a key was given');
    const content = this.#key === null ? body.subarray(MAGIC.length + 1) : this.#decrypt(this.#key, body);
    const end = content.indexOf('\n') + 1;
    return {
      header: JSON.parse(content.toString('utf8', 0, end)) as SegmentHeader,
      data: content.subarray(end),
    };
  }

  #encrypt(key: BackupKey, start: Buffer, content: readonly Uint8Array[]): Uint8Array[] {
    const [known] = this.#derived.keys();
    const salt = known === undefined ? randomBytes(SALT_BYTES) : Buffer.from(known, 'hex');
    const nonce = randomBytes(NONCE_BYTES);
    const head = Buffer.concat([start, salt, nonce]);
    const cipher = createCipheriv('aes-256-gcm', this.#cipherKey(key, salt), nonce).setAAD(head);
    return [head, ...content.map((part) => cipher.update(part)), cipher.final(), cipher.getAuthTag()];
  }

  #decrypt(key: BackupKey, body: Buffer): Buffer {
    const saltAt = MAGIC.length + 1;
    const nonceAt = saltAt + SALT_BYTES;
    const contentAt = nonceAt + NONCE_BYTES;
    const cipherKey = this.#cipherKey(key, body.subarray(saltAt, nonceAt));
    try {
      const decipher = createDecipheriv('aes-256-gcm', cipherKey, body.subarray(nonceAt, contentAt));
      decipher.setAAD(body.subarray(0, contentAt)).setAuthTag(body.subarray(-TAG_BYTES));
      const content = decipher.update(body.subarray(contentAt, -TAG_BYTES));
      decipher.final();
      return content;
    } catch (cause) {
      throw new UnreadableArchiveError('the key is wrong: the archive was encrypted with another one', {
        cause,
      });
    }
  }

  #cipherKey(key: BackupKey, salt: Buffer): Buffer {
    const derived = this.#derived.get(salt.toString('hex')) ?? deriveKey(key, salt);
    this.#derived.set(salt.toString('hex'), derived);
    return derived;
  }
}
