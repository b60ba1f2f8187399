// The format of the file `wal/watermark`. Numbers are unsigned and little-endian, and checksums are CRC-32.
//
// The watermark is a file that records how far the log is durable, and a copy of the newest term and vote. It has 4608
// bytes. It holds two slots of 512 bytes, at bytes 0 and 4096, so that a torn write cannot damage both. The valid slot
// with the higher generation counts. If neither is valid, the log is corrupt.
//
//   at   bytes  content
//   0    8      `SEAWMRK\n`
//   8    4      format: 1
//   12   4      zero
//   16   8      generation: increases with every write; slot 0 has the even ones
//   24   8      sequence number of the last segment
//   32   8      number of durable bytes of that segment
//   40   8      term
//   64   2+63   the candidate voted for in that term: length in bytes, UTF-8
//   508  4      checksum of bytes 0 to 507; initial value: the checksum of `<cluster>\n<node id>`
//
// All other bytes are zero. Both slots are written and synced after every new hard state and every new segment, and at
// each start and stop, before the operation is reported as done. Whenever the log becomes idle, one slot is written
// without a sync. That slot survives a crash of the process, and usually a power failure too. The slot is written
// without delay, because only the watermark can show that a log has lost its newest acknowledged write. Without it,
// such a log looks like a log that never had the write.
import { crc32 } from 'node:zlib';

import type { HardState } from '@seaworthy/core';
import { isNodeId } from '@seaworthy/core/internal';

import { attempt, StorageError, unknownFormat } from '../errors.ts';
import type { FileHandle, FileSystem } from '../file-system/file-system.ts';
import { readWhole, replaceFile } from '../file-system/whole-files.ts';
import type { StorageIdentity } from '../identity.ts';
import { readUint53, writeUint53 } from './numbers.ts';

/** The file's name, in the log's directory. */
export const WATERMARK_NAME = 'watermark';

/**
 * A record, kept outside the log, of how far the log is durable. If the log ends before the watermark, it was truncated
 * or damaged. This is how such damage is distinguished from a torn tail (FAST '18, "Protocol-Aware Recovery", §3.3.1).
 */
export interface Watermark {
  /** The last segment. */
  readonly sequence: number;
  /** How many bytes of that segment are durable. */
  readonly durable: number;
  /** A second copy of the newest term and vote. */
  readonly hardState: HardState;
}

const MAGIC = Buffer.from('SEAWMRK\n', 'latin1');
const FORMAT = 1;
/** The two slots lie in different blocks, so that one write never tears both. */
const SLOT_DISTANCE = 4096;
const SLOT_BYTES = 512;
const CHECKSUM_AT = SLOT_BYTES - 4;
const VOTE_AT = 64;

interface Slot {
  readonly generation: number;
  readonly watermark: Watermark;
}

function encodeSlot({ generation, watermark }: Slot, salt: number): Buffer {
  // The buffer comes from Node's pool, because a slot is encoded for every sync.
  const bytes = Buffer.allocUnsafe(SLOT_BYTES).fill(0);
  bytes.set(MAGIC);
  bytes.writeUInt32LE(FORMAT, 8);
  writeUint53(bytes, generation, 16);
  writeUint53(bytes, watermark.sequence, 24);
  writeUint53(bytes, watermark.durable, 32);
  writeUint53(bytes, watermark.hardState.term, 40);
  const vote = watermark.hardState.votedFor ?? '';
  bytes.writeUInt16LE(Buffer.byteLength(vote), VOTE_AT);
  bytes.write(vote, VOTE_AT + 2);
  bytes.writeUInt32LE(checksumOf(bytes, salt), CHECKSUM_AT);
  return bytes;
}

/** Checksums are seeded with the identity, so that another node's watermark file cannot be mistaken for this node's. */
function saltOf({ clusterId, nodeId }: StorageIdentity): number {
  return crc32(`${clusterId}\n${nodeId}`);
}

function checksumOf(bytes: Buffer, salt: number): number {
  return crc32(bytes.subarray(0, CHECKSUM_AT), salt);
}

function decodeSlot(bytes: Buffer, identity: StorageIdentity): Slot | null {
  if (bytes.byteLength < SLOT_BYTES || !bytes.subarray(0, 8).equals(MAGIC)) return null;
  if (bytes.readUInt32LE(8) !== FORMAT) return null;
  if (bytes.readUInt32LE(CHECKSUM_AT) !== checksumOf(bytes, saltOf(identity))) return null;
  const votedFor = bytes.toString('utf8', VOTE_AT + 2, VOTE_AT + 2 + bytes.readUInt16LE(VOTE_AT));
  if (votedFor !== '' && !isNodeId(votedFor)) return null;
  const hardState = { term: readUint53(bytes, 40), votedFor: votedFor === '' ? null : votedFor } as HardState;
  return {
    generation: readUint53(bytes, 16),
    watermark: { sequence: readUint53(bytes, 24), durable: readUint53(bytes, 32), hardState },
  };
}

/** Encodes the whole file. One slot has the given generation, and the other slot has the next generation. */
function encodeFile(generation: number, watermark: Watermark, salt: number): Buffer {
  const bytes = Buffer.alloc(SLOT_DISTANCE + SLOT_BYTES);
  for (const next of [generation, generation + 1])
    encodeSlot({ generation: next, watermark }, salt).copy(bytes, (next % 2) * SLOT_DISTANCE);
  return bytes;
}

/** Writes the first watermark of a new log, durably. */
export async function createWatermark(
  fileSystem: FileSystem,
  directory: string,
  identity: StorageIdentity,
  watermark: Watermark,
): Promise<void> {
  await replaceFile(fileSystem, `${directory}/${WATERMARK_NAME}`, encodeFile(0, watermark, saltOf(identity)));
}

/**
 * Returns the newest readable watermark. One torn or damaged slot is tolerated, but the call fails if both slots are
 * damaged.
 */
export async function readWatermark(
  fileSystem: FileSystem,
  directory: string,
  identity: StorageIdentity,
): Promise<Slot> {
  const path = `${directory}/${WATERMARK_NAME}`;
  const bytes = await readWhole(fileSystem, path);
  if (bytes === null) throw new StorageError('corrupt_log', `the watermark is missing: no ${path}`, { path });
  const slots = [0, SLOT_DISTANCE].map((at) => bytes.subarray(at, at + SLOT_BYTES));
  const [newest] = slots
    .flatMap((slot) => decodeSlot(slot, identity) ?? [])
    .sort((a, b) => b.generation - a.generation);
  if (newest !== undefined) return newest;
  const format = Math.min(...slots.map(formatOf));
  if (format > FORMAT && Number.isFinite(format)) throw unknownFormat(path, format, FORMAT);
  throw new StorageError('corrupt_log', `${path} is corrupt: both copies are damaged`, {
    path,
  });
}

/** The format number in a slot, or `Infinity` if the bytes are not a slot at all. */
function formatOf(slot: Buffer): number {
  return slot.byteLength === SLOT_BYTES && slot.subarray(0, 8).equals(MAGIC)
    ? slot.readUInt32LE(8)
    : Infinity;
}

/**
 * Maintains the watermark of an open log. The recorded position may lag behind the log, but the term and vote never do.
 */
export class WatermarkFile {
  readonly #file: FileHandle;
  readonly #path: string;
  readonly #salt: number;
  #generation: number;
  /** A write that no caller waits for. */
  #noting: Promise<void> | null = null;
  #unwritten: Watermark | null = null;

  private constructor(file: FileHandle, path: string, identity: StorageIdentity, generation: number) {
    this.#file = file;
    this.#path = path;
    this.#salt = saltOf(identity);
    this.#generation = generation;
  }

  static async open(
    fileSystem: FileSystem,
    directory: string,
    identity: StorageIdentity,
    generation: number,
  ): Promise<WatermarkFile> {
    const path = `${directory}/${WATERMARK_NAME}`;
    const file = await attempt('open', path, () => fileSystem.open(path, 'write'));
    return new WatermarkFile(file, path, identity, generation);
  }

  /** Makes a watermark durable. It is written to both slots, so that damage to one slot cannot lose a vote. */
  async record(watermark: Watermark): Promise<void> {
    await this.#noting;
    const bytes = encodeFile(this.#generation + 1, watermark, this.#salt);
    this.#generation += 2;
    for (const at of [0, SLOT_DISTANCE]) {
      const slot = bytes.subarray(at, at + SLOT_BYTES);
      await attempt('write', this.#path, () => this.#file.write([slot], at));
    }
    await attempt('sync', this.#path, () => this.#file.datasync());
  }

  /**
   * Writes a watermark without a sync, so that it does not delay the log. It survives a crash of the process, and most
   * likely a crash of the machine too. If several watermarks arrive during a write, only the newest is written next.
   * The watermark may differ from the previous one only in its position, not in its term or vote.
   */
  note(watermark: Watermark): Promise<void> {
    this.#unwritten = watermark;
    return (this.#noting ??= this.#writeNotes());
  }

  async #writeNotes(): Promise<void> {
    try {
      while (this.#unwritten !== null) {
        const generation = this.#generation + 1;
        const slot = encodeSlot({ generation, watermark: this.#unwritten }, this.#salt);
        this.#unwritten = null;
        await attempt('write', this.#path, () => this.#file.write([slot], (generation % 2) * SLOT_DISTANCE));
        // Advance only after a successful write. After a failed write, only the other slot is valid, so the next write
        // must use the same slot again.
        this.#generation = generation;
      }
    } finally {
      this.#noting = null;
    }
  }

  async close(): Promise<void> {
    await this.#noting?.catch(() => undefined);
    await attempt('close', this.#path, () => this.#file.close());
  }
}

/** Says what the log lacks compared with its watermark; null if it lacks nothing. */
export function whatIsMissing(
  { sequence, durable, hardState }: Watermark,
  found: { readonly sequence: number; readonly end: number; readonly hardState: HardState },
): string | null {
  if (found.sequence < sequence)
    return `ends with segment ${found.sequence}, but the watermark confirms segment ${sequence}`;
  if (found.sequence === sequence && found.end < durable)
    return `ends at byte ${found.end} of segment ${sequence}, but the watermark confirms ${durable} bytes`;
  if (isBeyond(hardState, found.hardState))
    return `ends in term ${found.hardState.term}, but the watermark confirms a vote in term ${hardState.term}`;
  return null;
}

/** The later of two hard states. */
export function laterOf(a: HardState, b: HardState): HardState {
  return isBeyond(a, b) ? a : b;
}

function isBeyond(a: HardState, b: HardState): boolean {
  if (a.term !== b.term) return a.term > b.term;
  return a.votedFor !== null && a.votedFor !== b.votedFor;
}
