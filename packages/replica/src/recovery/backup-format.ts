// A replica's backup begins with the line `seaworthy-replica-backup 1`. Frames follow, which hold a header, the bytes
// of a snapshot, and an empty frame at the end. A frame is its length (u32, at most 1 MiB), a checksum (u32), and the
// data. The checksum is the CRC-32 of the length and the data, with the previous frame's checksum as its initial value,
// so that a missing or moved frame is detected. Numbers are little-endian. The header is JSON, with the `index` of the
// snapshot.
//
// A restore or recovery first writes a member record with a new identity. That record alone does not let the member
// start. The restore or recovery then stores the state as a snapshot. The snapshot's index is the current clock number
// (see `../machine/session-policy.ts`), its term is a thousandth of that index, and its only voter is the new member.
// The log begins at that snapshot.
import { crc32 } from 'node:zlib';

import { z } from 'zod';

import { ReplicaError } from '../errors.ts';
import { describe } from '../machine/check-machine.ts';

const FORMAT = 1;
const START = 'seaworthy-replica-backup ';
const FIRST_LINE = `${START}${FORMAT}\n`;
const SERVER_START = 'seaworthy-backup ';
const FRAME_HEADER_BYTES = 8;
const MAX_FRAME_BYTES = 1_048_576;

export interface BackupHeader {
  /** The index of the last entry that the snapshot covers. */
  readonly index: number;
}

const headerSchema: z.ZodType<BackupHeader> = z.object({ index: z.int().min(0) });

/** A backup whose header has been read. */
export interface OpenBackup {
  readonly header: BackupHeader;
  /** Throws `invalid_backup` if the backup is damaged. That may become clear only after the last chunk. */
  readonly snapshot: AsyncIterable<Uint8Array>;
}

export async function* encodeBackup(
  header: BackupHeader,
  snapshot: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  let checksum = 0;
  const frameOf = (data: Uint8Array): Buffer => {
    const frame = Buffer.allocUnsafe(FRAME_HEADER_BYTES + data.length);
    frame.writeUInt32LE(data.length, 0);
    checksum = checksumOf(frame, data, checksum);
    frame.writeUInt32LE(checksum, 4);
    frame.set(data, FRAME_HEADER_BYTES);
    return frame;
  };
  // Hold back the start of the backup until the first chunk has been read. From then on the snapshot is open, so it
  // stays readable for a slow reader even if it is pruned.
  let start: Buffer | null = Buffer.concat([
    Buffer.from(FIRST_LINE),
    frameOf(Buffer.from(JSON.stringify(header))),
  ]);
  for await (const chunk of snapshot) {
    if (start !== null) yield start;
    start = null;
    for (let at = 0; at < chunk.length; at += MAX_FRAME_BYTES)
      yield frameOf(chunk.subarray(at, at + MAX_FRAME_BYTES));
  }
  if (start !== null) yield start;
  yield frameOf(new Uint8Array(0));
}

/** Reads the header of a backup. Throws `invalid_backup`, or what `chunks` throws. The caller closes `chunks`. */
export async function openBackup(chunks: AsyncIterator<unknown>): Promise<OpenBackup> {
  const reader = new ByteReader(chunks);
  checkFirstLine((await reader.read(FIRST_LINE.length)).toString('latin1'));
  const frames = framesOf(reader);
  const { value } = await frames.next();
  try {
    return { header: headerSchema.parse(JSON.parse(String(value))), snapshot: frames };
  } catch {
    throw invalid('the header of the backup is damaged');
  }
}

function checkFirstLine(line: string): void {
  if (line === FIRST_LINE) return;
  if (FIRST_LINE.startsWith(line)) throw incomplete();
  if (line.startsWith(START))
    throw invalid('the backup has an unknown format; restore it with the release that wrote it');
  if (line.startsWith(SERVER_START))
    throw invalid('this is a backup of the key-value server, not of a replica; use seaworthy-server restore');
  throw invalid('this is not a backup of a replica; expected the bytes of replica.backup()');
}

async function* framesOf(reader: ByteReader): AsyncGenerator<Buffer, void, undefined> {
  for (let checksum = 0; ;) {
    const start = await reader.read(FRAME_HEADER_BYTES);
    if (start.length < FRAME_HEADER_BYTES) throw incomplete();
    const length = start.readUInt32LE(0);
    if (length > MAX_FRAME_BYTES) throw invalid(`the backup is damaged: a frame claims ${length} bytes`);
    const data = await reader.read(length);
    if (data.length < length) throw incomplete();
    checksum = checksumOf(start, data, checksum);
    if (checksum !== start.readUInt32LE(4)) throw invalid('the backup is damaged: its checksum differs');
    if (length === 0) break;
    yield data;
  }
  if ((await reader.read(1)).length > 0) throw invalid('the backup has extra data after its end');
}

/** Computes the checksum over the length field at the start of `frame` and over the data. */
function checksumOf(frame: Buffer, data: Uint8Array, before: number): number {
  const ofLength = crc32(frame.subarray(0, 4), before);
  // zlib returns 0 for an empty buffer that has no backing memory.
  return data.length === 0 ? ofLength : crc32(data, ofLength);
}

function incomplete(): ReplicaError {
  return invalid('the backup is incomplete: its end is missing');
}

function invalid(message: string): ReplicaError {
  return new ReplicaError('invalid_backup', message);
}

/** Reads given numbers of bytes from chunks of any size. */
class ByteReader {
  readonly #chunks: AsyncIterator<unknown>;
  #rest: Uint8Array = new Uint8Array(0);

  constructor(chunks: AsyncIterator<unknown>) {
    this.#chunks = chunks;
  }

  /** Returns a copy of the next `length` bytes. It is shorter only at the end of the input. */
  async read(length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(length);
    let filled = 0;
    while (filled < length && (this.#rest.length > 0 || (await this.#next()))) {
      const part = this.#rest.subarray(0, length - filled);
      bytes.set(part, filled);
      filled += part.length;
      this.#rest = this.#rest.subarray(part.length);
    }
    return bytes.subarray(0, filled);
  }

  async #next(): Promise<boolean> {
    const step = await this.#chunks.next();
    if (step.done === true) return false;
    if (!(step.value instanceof Uint8Array))
      throw new ReplicaError(
        'invalid_argument',
        `the chunks of a backup must be bytes, so read it without an encoding; got ${describe(step.value)}`,
      );
    this.#rest = step.value;
    return true;
  }
}
