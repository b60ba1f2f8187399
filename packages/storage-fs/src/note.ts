// The file `note` consists of a first line, the raw bytes that the program has stored, a line feed, and a last line:
//
//     seaworthy note format 1
//     {"any":"bytes"}
//     crc32 3809a9c9
//
// The checksum covers the first line and the program's bytes, but not the line feed that follows them. The first line
// has the same structure in every format. A new note is written to `note.tmp` and synced, then renamed, and then the
// directory is synced.

import { crc32 } from 'node:zlib';

import { retryableIfFull, StorageError, unknownFormat } from './errors.ts';
import type { FileSystem } from './file-system/file-system.ts';
import { readWhole, removeTemporary, replaceFile } from './file-system/whole-files.ts';
import { MAX_UPDATE_BYTES, NoteUpdates, readUpdates, UPDATES } from './note-updates.ts';

/**
 * A small record that a program keeps beside its log and snapshots, for facts that belong to this particular directory.
 */
export interface Note {
  /**
   * The bytes that were written last; null if the note was never written. Fails with `corrupt_note` or
   * `unknown_format`.
   */
  read(): Promise<Uint8Array | null>;
  /**
   * Replaces the note with `bytes`, at most 64 KiB, which are durable when the call resolves. After a crash, the note
   * has either the old or the new bytes. Calls take effect in order.
   */
  write(bytes: Uint8Array): Promise<void>;
  /**
   * @internal Like `write`, but overwrites in place, with one call to the disk. Use it only for contents that may
   * safely revert to any version since the last `write`. They can revert because damage can look like a torn update.
   */
  update?(bytes: Uint8Array): Promise<void>;
}

const MAX_NOTE_BYTES = 64 * 1024;
const NOTE_FORMAT = 1;
const FIRST_LINE = /^seaworthy note format ([1-9][0-9]{0,8})$/;
/** An upper bound on the length of the first line. */
const FIRST_LINE_BYTES = 64;
const HEAD = `seaworthy note format ${NOTE_FORMAT}\n`;
const CHECKSUM_BYTES = '\ncrc32 00000000\n'.length;

/** The note of an open data directory. */
export class NoteFile implements Note {
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  readonly #maxBytes: number;
  readonly #updates: NoteUpdates;
  /** The checksum of the note, if this process has written it. */
  #base: number | null = null;
  /** The newest update since this process wrote the note. */
  #updated: Uint8Array | null = null;
  #last: Promise<unknown> = Promise.resolve();
  /** The error with which all further calls fail. */
  #end: StorageError | null = null;

  constructor(fileSystem: FileSystem, path: string, maxBytes = MAX_NOTE_BYTES) {
    this.#maxBytes = maxBytes;
    this.#fileSystem = fileSystem;
    this.#path = path;
    this.#updates = new NoteUpdates(fileSystem, `${path}${UPDATES}`);
  }

  read(): Promise<Uint8Array | null> {
    return this.#inTurn(() => readNote(this.#fileSystem, this.#path));
  }

  async write(bytes: Uint8Array): Promise<void> {
    const content = this.#copyOf(bytes);
    await this.#change(() => this.#replace(content));
  }

  async update(bytes: Uint8Array): Promise<void> {
    const content = this.#copyOf(bytes);
    await this.#change(async () => {
      if (this.#base === null || content.byteLength > MAX_UPDATE_BYTES) return await this.#replace(content);
      await this.#updates.write(this.#base, content);
      this.#updated = content;
    });
  }

  #copyOf(bytes: Uint8Array): Uint8Array {
    if (!(bytes instanceof Uint8Array))
      throw this.#error('invalid_argument', `expected a Uint8Array as a note, got ${typeof bytes}`);
    if (bytes.byteLength > this.#maxBytes)
      throw this.#error(
        'invalid_argument',
        `expected a note of at most ${this.#maxBytes} bytes, got ${bytes.byteLength}`,
      );
    return new Uint8Array(bytes);
  }

  /** Reads the note again, and yields any problem that it finds. */
  async *scrub(): AsyncGenerator<StorageError, void, undefined> {
    try {
      await readNote(this.#fileSystem, this.#path);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      // A note that cannot be opened right now may still be intact.
      if (error.retryable) return;
      // Closing the updates file makes the next write read it again, and remove it if it is damaged.
      await this.#inTurn(() => this.#updates.close()).catch(() => undefined);
      yield error;
    }
  }

  /** Waits for the pending calls, and refuses all later calls. */
  async close(): Promise<void> {
    // If this fails, the updates file remains, and the next start reads it.
    await this.#inTurn(async () => {
      if (this.#updated !== null) await this.#replace(this.#updated);
      if (this.#base !== null) await this.#updates.remove();
    }).catch(() => undefined);
    this.#end ??= this.#error('closed', 'the storage was closed');
    await this.#last;
    await this.#updates.close().catch(() => undefined);
    // A failed write, or a crash of an earlier process, may have left temporary files.
    for (const ending of ['', UPDATES])
      await removeTemporary(this.#fileSystem, `${this.#path}${ending}`).catch(() => undefined);
  }

  async #replace(content: Uint8Array): Promise<void> {
    const base = crc32(content);
    [this.#base, this.#updated] = [null, null];
    await this.#updates.discardFor(base);
    await replaceFile(this.#fileSystem, this.#path, encodeNote(content));
    this.#base = base;
  }

  #change(call: () => Promise<void>): Promise<void> {
    return this.#inTurn(() =>
      call().catch((cause: unknown) => {
        const error = retryableIfFull(cause);
        // It is unknown whether the new note would survive a power failure. All further calls fail, so that no caller
        // can read the note and rely on it.
        if (error instanceof StorageError && !error.retryable) this.#end = error;
        throw error;
      }),
    );
  }

  #inTurn<Value>(call: () => Promise<Value>): Promise<Value> {
    const turn = this.#last.then(() => {
      if (this.#end !== null) throw this.#end;
      return call();
    });
    this.#last = turn.catch(() => undefined);
    return turn;
  }

  #error(code: 'invalid_argument' | 'closed', message: string): StorageError {
    return new StorageError(code, message, { path: this.#path });
  }
}

/** Reads a note without taking the lock of its directory. Returns null if there is no note. */
export async function readNote(fileSystem: FileSystem, path: string): Promise<Uint8Array | null> {
  const bytes = await readWhole(fileSystem, path);
  if (bytes === null) return null;
  const content = decodeNote(bytes, path);
  const [newest] = await readUpdates(fileSystem, `${path}${UPDATES}`);
  return newest?.base === crc32(content) ? newest.content : content;
}

function encodeNote(content: Uint8Array): Buffer {
  const body = Buffer.concat([Buffer.from(HEAD), content]);
  const checksum = crc32(body).toString(16).padStart(8, '0');
  return Buffer.concat([body, Buffer.from(`\ncrc32 ${checksum}\n`)]);
}

function decodeNote(bytes: Buffer, path: string): Uint8Array {
  const [first = ''] = bytes.toString('latin1', 0, FIRST_LINE_BYTES).split('\n');
  const format = Number(FIRST_LINE.exec(first)?.[1] ?? 0);
  // Only the first line has the same layout in every format, so the format number is trusted without verifying the
  // checksum.
  if (format > NOTE_FORMAT) throw unknownFormat(path, format, NOTE_FORMAT);
  const content = bytes.subarray(HEAD.length, Math.max(HEAD.length, bytes.byteLength - CHECKSUM_BYTES));
  if (!bytes.equals(encodeNote(content)))
    throw new StorageError('corrupt_note', `${path} is corrupt: its checksum differs`, { path });
  return new Uint8Array(content);
}
