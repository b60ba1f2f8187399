// The format of the file `note.updates`. Numbers are unsigned and little-endian, and checksums are CRC-32.
//
// Frequent changes of the note are written in place. The file has two slots of 16,384 bytes, which are written and
// synced in turn. Each process creates the file anew, with two equal slots, by the same steps as for a new note.
//
//   at  bytes  content
//   0   8      `SEAWUPD\n`
//   8   4      checksum from byte 12 to the end of the program's bytes
//   12  4      base: the checksum of the program's bytes in `note`
//   16  8      generation: increases with every write
//   24  4      length of the program's bytes
//   28         the program's bytes
//
// A reader takes the valid slot with the higher generation. That slot supersedes the note if its field `base` equals
// the checksum of the program's bytes in `note`. If neither slot is valid, the note is corrupt. An empty `note.updates`
// counts as missing. The program's bytes in a new note may have a checksum that equals the `base` of an old slot. The
// old slot would then supersede the new note. To prevent this, the storage removes `note.updates` before it writes such
// a note. Closing the directory writes the last update to `note` and removes `note.updates`.
//
// An update may be lost, because a reader cannot tell a damaged slot from an interrupted write, and so falls back to
// the other slot. A member of a cluster therefore uses the file only for changes that are safe to lose, because the
// older value remains a true statement:
//
// - a change of the _commit marks_, which say which committed entries each voter is known to have stored
// - a change of the digest, a checksum of the results up to a given entry
// - a new _restart bound_. A bound names two entries, `last` and `commit`, and promises: "While my log ends at `last`,
//   I have applied nothing beyond `commit`". It lets a restarted member tell when it has applied everything that it had
//   applied before. A change to the log can make a bound invalid. A new bound goes into `note.updates` only if no
//   earlier bound still applies.
import { crc32 } from 'node:zlib';

import { attempt, StorageError } from './errors.ts';
import type { FileHandle, FileSystem } from './file-system/file-system.ts';
import { readWhole, replaceFile, syncParent } from './file-system/whole-files.ts';
import { readUint53, writeUint53 } from './wal/numbers.ts';

/** The suffix that is added to a note's file name to name its updates file. */
export const UPDATES = '.updates';

const MAGIC = Buffer.from('SEAWUPD\n', 'latin1');
/** A slot consists of whole disk blocks, so that one write never tears both slots. */
const SLOT_BYTES = 16_384;
const [CHECKSUM_AT, BASE_AT, GENERATION_AT, LENGTH_AT, CONTENT_AT] = [8, 12, 16, 24, 28];

export const MAX_UPDATE_BYTES: number = SLOT_BYTES - CONTENT_AT;

interface Update {
  /**
   * The checksum of the note that this update supersedes. The update is void as soon as the note file has different
   * contents, no matter which release wrote them.
   */
  readonly base: number;
  readonly generation: number;
  readonly content: Uint8Array;
}

/** Stores newer contents of a note by overwriting two slots alternately. Calls must not overlap. */
export class NoteUpdates {
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  #file: FileHandle | null = null;
  #generation = 0;
  /** The `base` checksum of each slot. Null if the checksums are unknown and must be read from the file. */
  #bases: number[] | null = null;

  constructor(fileSystem: FileSystem, path: string) {
    this.#fileSystem = fileSystem;
    this.#path = path;
  }

  /** Writes an update, which is durable when the call resolves. */
  async write(base: number, content: Uint8Array): Promise<void> {
    const [path, file, bases] = [this.#path, this.#file, this.#bases];
    const generation = this.#generation + 1;
    const slot = encodeSlot({ base, generation, content });
    this.#bases = null;
    if (file === null || bases === null) {
      // After a crash or a failed write, we do not know which slot is the durable one that must be preserved. The whole
      // file is therefore replaced.
      await this.close();
      const padded = Buffer.concat([slot], SLOT_BYTES);
      await replaceFile(this.#fileSystem, path, Buffer.concat([padded, padded]));
      this.#file = await attempt('open', path, () => this.#fileSystem.open(path, 'synced'));
      this.#bases = [base, base];
    } else {
      await attempt('write', path, () => file.write([slot], (generation % 2) * SLOT_BYTES));
      await attempt('sync', path, () => file.datasync());
      this.#bases = bases.with(generation % 2, base);
    }
    this.#generation = generation;
  }

  /**
   * Call this before writing a note whose checksum is `base`. If an earlier note had the same contents, its updates are
   * removed, because they would otherwise supersede the new note.
   */
  async discardFor(base: number): Promise<void> {
    try {
      if (this.#bases === null) await this.close();
      this.#bases ??= (await readUpdates(this.#fileSystem, this.#path)).map((update) => update.base);
      if (!this.#bases.includes(base)) return;
    } catch (error) {
      if (!(error instanceof StorageError) || error.code !== 'corrupt_note') throw error;
    }
    await this.remove();
  }

  async remove(): Promise<void> {
    const path = this.#path;
    await this.close();
    if ((await attempt('look for', path, () => this.#fileSystem.kind(path))) === null) return;
    await attempt('remove', path, () => this.#fileSystem.remove(path));
    await syncParent(this.#fileSystem, path);
  }

  /** Closes the file and forgets its state, so that later calls assume nothing about its contents. */
  async close(): Promise<void> {
    const file = this.#file;
    [this.#file, this.#bases] = [null, null];
    if (file !== null) await attempt('close', this.#path, () => file.close());
  }
}

/**
 * Returns the readable updates, newest first. One torn or damaged slot is tolerated, but the call fails if both slots
 * are damaged.
 */
export async function readUpdates(fileSystem: FileSystem, path: string): Promise<readonly Update[]> {
  const bytes = await readWhole(fileSystem, path);
  // A copy or a restore may leave an empty file. The note is valid without updates, so that is no worse than a missing
  // file.
  if (bytes === null || bytes.byteLength === 0) return [];
  const updates = [0, SLOT_BYTES].flatMap((at) => decodeSlot(bytes.subarray(at, at + SLOT_BYTES)) ?? []);
  if (updates.length === 0)
    throw new StorageError('corrupt_note', `${path} is corrupt: both slots are damaged`, { path });
  return updates.sort((a, b) => b.generation - a.generation);
}

function encodeSlot({ base, generation, content }: Update): Buffer {
  const bytes = Buffer.alloc(CONTENT_AT + content.byteLength);
  bytes.set(MAGIC);
  bytes.writeUInt32LE(base, BASE_AT);
  writeUint53(bytes, generation, GENERATION_AT);
  bytes.writeUInt32LE(content.byteLength, LENGTH_AT);
  bytes.set(content, CONTENT_AT);
  bytes.writeUInt32LE(crc32(bytes.subarray(BASE_AT)), CHECKSUM_AT);
  return bytes;
}

function decodeSlot(bytes: Buffer): Update | null {
  if (bytes.byteLength < CONTENT_AT || !bytes.subarray(0, CHECKSUM_AT).equals(MAGIC)) return null;
  const end = CONTENT_AT + bytes.readUInt32LE(LENGTH_AT);
  if (bytes.readUInt32LE(CHECKSUM_AT) !== crc32(bytes.subarray(BASE_AT, end))) return null;
  return {
    base: bytes.readUInt32LE(BASE_AT),
    generation: readUint53(bytes, GENERATION_AT),
    content: new Uint8Array(bytes.subarray(CONTENT_AT, end)),
  };
}
