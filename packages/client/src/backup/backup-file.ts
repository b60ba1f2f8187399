import { createCipheriv, createDecipheriv, createHash, randomBytes, type Hash } from 'node:crypto';
import { open, rm, stat, type FileHandle } from 'node:fs/promises';

import { BackupError } from './backup-error.ts';
import { notABackup } from './not-a-backup.ts';
import { checkKey, cipherKeyOf, headerIn, headerLine, isWeakKey } from './backup-header.ts';
import type { BackupHeader, BackupKey } from './backup-types.ts';
import { objectOf } from './objects/directory-store.ts';
import { openObject } from './objects/locations.ts';
import type { StoredObject } from './objects/object-store.ts';

/*
 * The backup file format: a line that names the format, a JSON header line with its own checksum, then frames. A frame is
 * a length (4 bytes, little-endian) and a chunk of the server's state. The last frame, whose length has the highest bit
 * set, holds the SHA-256 of all chunks, so a truncated or damaged file is detected.
 *
 * With a key, each frame is encrypted and followed by its tag (AES-256-GCM). The frame's number is the nonce, which is
 * safe because no derived key is used for two files. The header line is authenticated with every frame.
 */
const MAGIC = 'seaworthy-backup 1\n';
const LAST = 0x8000_0000;
const LENGTH_BYTES = 4;
const TAG_BYTES = 16;
const NONCE_BYTES = 12;
const SALT_BYTES = 16;
const MAX_HEADER_BYTES = 65_536;
const MAX_FRAME_BYTES = 64 * 1_048_576;
/**
 * etcd's clients expect a backup to be padded to a multiple of 512 bytes and followed by a digest
 * of everything before it.
 */
const BLOCK_BYTES = 512;
const DIGEST_BYTES = 32;
const PIECE_BYTES = 1_048_576;

/** @internal The format line and header of an unencrypted backup. */
export function backupStart(about: Omit<BackupHeader, 'salt'>): Buffer {
  return Buffer.concat([Buffer.from(MAGIC), headerLine({ ...about, salt: null })]);
}

/** @internal One frame of state in an unencrypted backup. */
export function backupFrame(state: Uint8Array): Buffer {
  return frameOf(state, 0);
}

/** @internal The last frame of an unencrypted backup; `digest` is the SHA-256 of all state chunks. */
export function backupEnd(digest: Uint8Array): Buffer {
  return frameOf(digest, LAST);
}

function frameOf(bytes: Uint8Array, flag: number): Buffer {
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32LE((bytes.length | flag) >>> 0);
  return Buffer.concat([length, bytes]);
}

/** Encrypts and numbers frames. */
class FrameCipher {
  readonly #key: Buffer | null;
  readonly #header: Buffer;
  #number = 0;

  constructor(line: Buffer, passphrase: BackupKey | null) {
    const read = headerIn(line);
    const { salt } = read.header;
    this.#header = line;
    if (salt !== null && passphrase === null)
      throw new BackupError('the backup is encrypted, and no key was given');
    if (salt === null && passphrase !== null)
      throw new BackupError('the backup is not encrypted, but a key was given');
    this.#key = salt === null || passphrase === null ? null : cipherKeyOf(passphrase, salt, read);
  }

  close(bytes: Uint8Array): Buffer {
    if (this.#key === null) return Buffer.from(bytes);
    const cipher = createCipheriv('aes-256-gcm', this.#key, this.#nonce()).setAAD(this.#header);
    return Buffer.concat([cipher.update(bytes), cipher.final(), cipher.getAuthTag()]);
  }

  open(frame: Buffer): Buffer {
    if (this.#key === null) return frame;
    const end = frame.length - TAG_BYTES;
    try {
      const decipher = createDecipheriv('aes-256-gcm', this.#key, this.#nonce(), {
        authTagLength: TAG_BYTES,
      });
      decipher.setAAD(this.#header).setAuthTag(frame.subarray(end));
      return Buffer.concat([decipher.update(frame.subarray(0, end)), decipher.final()]);
    } catch (cause) {
      throw new BackupError('the key is wrong, or the backup is damaged', { cause });
    }
  }

  /** Advances the nonce past a frame that is already in the file. */
  skip(): void {
    this.#number++;
  }

  #nonce(): Buffer {
    const nonce = Buffer.alloc(NONCE_BYTES);
    nonce.writeUIntLE(this.#number++, 0, 6);
    return nonce;
  }
}

/** A backup that has no frames yet: its header, its first bytes, and the cipher of its frames. */
function newBackup(
  about: Omit<BackupHeader, 'salt'>,
  passphrase: BackupKey | null,
): { header: BackupHeader; start: Buffer; frames: FrameCipher } {
  if (passphrase !== null) checkKey(passphrase);
  const salt = passphrase === null ? null : randomBytes(SALT_BYTES).toString('base64');
  const header: BackupHeader = { ...about, salt };
  const line = headerLine(header);
  return {
    header,
    start: Buffer.concat([Buffer.from(MAGIC), line]),
    frames: new FrameCipher(line, passphrase),
  };
}

/** Turns the chunks of a state into the bytes of a backup, for a destination in which it cannot be resumed. */
export function encodeBackup(
  about: Omit<BackupHeader, 'salt'>,
  passphrase: BackupKey | null,
  chunks: AsyncIterable<Uint8Array>,
): { header: BackupHeader; bytes: AsyncIterable<Buffer> } {
  const { header, start, frames } = newBackup(about, passphrase);
  async function* encode(): AsyncIterable<Buffer> {
    const hash = createHash('sha256');
    yield start;
    for await (const chunk of chunks) {
      hash.update(chunk);
      yield frameOf(frames.close(chunk), 0);
    }
    yield frameOf(frames.close(hash.digest()), LAST);
  }
  return { header, bytes: encode() };
}

interface Output {
  readonly path: string;
  readonly file: FileHandle;
  /** The size that the file has unless another process has written to it. */
  size: number;
}

/** @internal Writes a backup file, and can resume an interrupted one. */
export class BackupWriter {
  readonly header: BackupHeader;
  readonly #output: Output;
  readonly #frames: FrameCipher;
  readonly #hash: Hash;
  /** Frames so far. */
  #count: number;

  private constructor(output: Output, header: BackupHeader, frames: FrameCipher, hash: Hash, count: number) {
    this.#output = output;
    this.header = header;
    this.#frames = frames;
    this.#hash = hash;
    this.#count = count;
  }

  /** Creates the file, replacing any existing one. */
  static async create(
    path: string,
    about: Omit<BackupHeader, 'salt'>,
    passphrase: BackupKey | null,
  ): Promise<BackupWriter> {
    const { header, start, frames } = newBackup(about, passphrase);
    // An existing file may be a link, be readable by others, or still be written by another backup.
    await rm(path, { force: true });
    const file = await open(path, 'wx', 0o600);
    await file.writeFile(start);
    return new BackupWriter({ path, file, size: start.length }, header, frames, createHash('sha256'), 0);
  }

  /**
   * Reopens a partial file after its last complete frame; null if the file is missing or cannot be
   * resumed.
   */
  static async resume(path: string, passphrase: BackupKey | null): Promise<BackupWriter | null> {
    const file = await open(path, 'r+').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return null;
      throw error;
    });
    if (file === null) return null;
    try {
      const reader = await BackupReader.begin(await objectOf(file), passphrase);
      if (reader.hasWeakKey) throw new BackupError('the backup was begun with only a part of the key');
      const hash = createHash('sha256');
      let count = 0;
      let end = reader.position;
      for (let frame = await reader.next(); frame !== null && !frame.isLast; frame = await reader.next()) {
        hash.update(frame.bytes);
        end = reader.position;
        count++;
      }
      await file.truncate(end);
      return new BackupWriter({ path, file, size: end }, reader.header, reader.frames(count), hash, count);
    } catch (error) {
      await file.close();
      if (error instanceof BackupError) return null;
      throw error;
    }
  }

  get count(): number {
    return this.#count;
  }

  async add(bytes: Uint8Array): Promise<void> {
    this.#hash.update(bytes);
    this.#count++;
    await this.#write(bytes, 0);
  }

  /** Writes the last frame, then syncs and closes the file. */
  async finish(): Promise<void> {
    await this.#write(this.#hash.digest(), LAST);
    const { path, file, size } = this.#output;
    await file.sync();
    const [written, named] = [await file.stat(), await stat(path)];
    await file.close();
    if (written.size !== size || written.ino !== named.ino)
      throw new BackupError(`another backup is writing to ${path}; take one backup to a file at a time`);
  }

  async close(): Promise<void> {
    await this.#output.file.close();
  }

  async #write(bytes: Uint8Array, flag: number): Promise<void> {
    const { file } = this.#output;
    const { size } = await file.stat();
    const frame = frameOf(this.#frames.close(bytes), flag);
    this.#output.size += frame.length;
    // On a nearly full disk, a write can be short without reporting an error.
    for (let at = 0; at < frame.length;)
      at += (await file.write(frame, at, frame.length - at, size + at)).bytesWritten;
  }
}

interface Frame {
  readonly bytes: Buffer;
  readonly isLast: boolean;
}

class BackupReader {
  readonly header: BackupHeader;
  readonly hasWeakKey: boolean;
  position: number;
  readonly #file: StoredObject;
  readonly #line: Buffer;
  readonly #passphrase: BackupKey | null;
  readonly #frames: FrameCipher;

  private constructor(file: StoredObject, line: Buffer, position: number, passphrase: BackupKey | null) {
    this.#file = file;
    this.#line = line;
    this.#passphrase = passphrase;
    this.position = position;
    const read = headerIn(line);
    this.header = read.header;
    this.hasWeakKey = isWeakKey(passphrase, read);
    this.#frames = new FrameCipher(line, passphrase);
  }

  static async begin(file: StoredObject, passphrase: BackupKey | null): Promise<BackupReader> {
    const line = await readHeaderLine(file);
    return new BackupReader(file, line, MAGIC.length + line.length, passphrase);
  }

  /** A cipher positioned after the first `count` frames. */
  frames(count: number): FrameCipher {
    const frames = new FrameCipher(this.#line, this.#passphrase);
    for (let number = 0; number < count; number++) frames.skip();
    return frames;
  }

  /** Reads the next frame. Returns null at the end of the file, or if the frame is truncated. */
  async next(): Promise<Frame | null> {
    const length = await this.#read(this.position, LENGTH_BYTES);
    if (length === null) return null;
    const number = length.readUInt32LE();
    const bytes = number & ~LAST;
    if (bytes > MAX_FRAME_BYTES) throw new BackupError(`a frame claims ${bytes} bytes`);
    const frame = await this.#read(this.position + LENGTH_BYTES, bytes);
    if (frame === null) return null;
    const opened = this.#frames.open(frame);
    this.position += LENGTH_BYTES + bytes;
    return { bytes: opened, isLast: number >= LAST };
  }

  async #read(at: number, length: number): Promise<Buffer | null> {
    const bytes = await this.#file.read(at, length);
    return bytes.length === length ? bytes : null;
  }
}

async function readHeaderLine(file: StoredObject): Promise<Buffer> {
  const head = await file.read(0, MAX_HEADER_BYTES);
  if (head.toString('latin1', 0, MAGIC.length) !== MAGIC) throw notABackup(head);
  const end = head.indexOf('\n', MAGIC.length) + 1;
  if (end === 0) throw new BackupError('the backup ends within its header');
  return head.subarray(MAGIC.length, end);
}

/** Reads the header of a backup, which needs no key, and closes the backup. Fails with {@link BackupError}. */
export async function readBackupHeader(file: StoredObject): Promise<BackupHeader> {
  try {
    return headerIn(await readHeaderLine(file)).header;
  } finally {
    await file.close();
  }
}

/** Whether a backup reaches its last frame. This needs no key, and checks no contents. */
export async function hasLastFrame(path: string): Promise<boolean> {
  const file = await openObject(path);
  try {
    let at = MAGIC.length + (await readHeaderLine(file)).length;
    while (at + LENGTH_BYTES <= file.size) {
      const length = (await file.read(at, LENGTH_BYTES)).readUInt32LE();
      if (length >= LAST) return true;
      at += LENGTH_BYTES + length;
    }
    return false;
  } finally {
    await file.close();
  }
}

/** @internal A backup opened for sequential reading. */
export interface OpenBackup {
  readonly header: BackupHeader;
  /**
   * True if the backup was encrypted with a binary key that was read as text. Other keys may then open the backup too.
   */
  readonly hasWeakKey: boolean;
  /**
   * The cluster's state. Fails with {@link BackupError} if the file is damaged or incomplete; the
   * chunks read until then must be discarded.
   */
  readonly chunks: AsyncGenerator<Uint8Array, void, undefined>;
}

/**
 * Opens a backup, which may be in S3. `passphrase` is null for a backup that is not encrypted. Fails with {@link BackupError}, or with the
 * errors of `fs.open`.
 *
 * @internal
 */
export async function openBackup(
  from: string | StoredObject,
  passphrase: BackupKey | null,
): Promise<OpenBackup> {
  const file = typeof from === 'string' ? await openObject(from) : from;
  try {
    const reader = await BackupReader.begin(file, passphrase);
    return { header: reader.header, hasWeakKey: reader.hasWeakKey, chunks: chunksOf(reader, file) };
  } catch (error) {
    await file.close();
    throw error;
  }
}

async function* chunksOf(
  reader: BackupReader,
  file: StoredObject,
): AsyncGenerator<Uint8Array, void, undefined> {
  const hash = createHash('sha256');
  try {
    for (let frame = await reader.next(); frame !== null; frame = await reader.next()) {
      if (!frame.isLast) {
        hash.update(frame.bytes);
        yield frame.bytes;
        continue;
      }
      if (!hash.digest().equals(frame.bytes))
        throw new BackupError('the backup is damaged: its checksum differs');
      const { size } = file;
      const isPadded = size === Math.ceil(reader.position / BLOCK_BYTES) * BLOCK_BYTES + DIGEST_BYTES;
      if (size !== reader.position && !isPadded)
        throw new BackupError('the backup has extra data after its end');
      if (isPadded) await checkPaddedDigest(file);
      return;
    }
    throw new BackupError('the backup is incomplete: its end is missing');
  } finally {
    await file.close();
  }
}

/** Checks the trailing digest of a backup that an etcd client saved. */
async function checkPaddedDigest(file: StoredObject): Promise<void> {
  const hash = createHash('sha256');
  const end = file.size - DIGEST_BYTES;
  for (let at = 0; at < end; at += PIECE_BYTES)
    hash.update(await file.read(at, Math.min(PIECE_BYTES, end - at)));
  if (!hash.digest().equals(await file.read(end, DIGEST_BYTES)))
    throw new BackupError('the backup is damaged: its trailing checksum differs');
}
