import { BackupError } from '../backup-error.ts';
import { openBackup, type OpenBackup } from '../backup-file.ts';
import type { BackupKey } from '../backup-types.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { UnreadableArchiveError, type Segment, type SegmentCodec, type SegmentHeader } from './segment.ts';

const SEGMENT_DIGITS = 12;
const SEGMENT_NAME = /^\d{12}$/;
const BASE_NAME = /^(\d{12})-(\d{1,16})-(\d{1,16})-(\d{1,12})$/;
/** Segments that are read ahead: many small ones, which wait for the network, or a few large ones. */
const MAX_READS = 32;
const READ_AHEAD_BYTES = 32 * 1_048_576;

/** A backup from which the log can be replayed. Its name holds these numbers. */
export interface Base {
  /** The replay begins with the segment after this one. */
  readonly segment: number;
  /** The base includes the entries up to this index. */
  readonly index: number;
  readonly revision: number;
  /** It includes no entry that was written after this second. */
  readonly second: number;
}

/** @internal Says which object is missing or damaged. */
export interface Damage {
  readonly damage: string;
}

/** @internal The bases and the log of one cluster, in one folder of an archive. */
export class Line {
  readonly number: number;
  readonly #store: ObjectStore;
  readonly #codec: SegmentCodec;
  readonly #key: BackupKey | null;

  constructor(store: ObjectStore, codec: SegmentCodec, key: BackupKey | null, number: number) {
    this.#store = store;
    this.#codec = codec;
    this.#key = key;
    this.number = number;
  }

  get location(): string {
    return this.#store.locate(`line-${this.number}`);
  }

  segmentName(number: number): string {
    return `line-${this.number}/log/${padded(number)}`;
  }

  baseName({ segment, index, revision, second }: Base): string {
    return `line-${this.number}/bases/${padded(segment)}-${index}-${revision}-${second}`;
  }

  /** The oldest first. */
  async bases(): Promise<Base[]> {
    const bases: Base[] = [];
    for await (const name of this.#store.list(`line-${this.number}/bases/`)) {
      const [segment, index = 0, revision = 0, second = 0] = BASE_NAME.exec(name)?.slice(1).map(Number) ?? [];
      if (segment !== undefined) bases.push({ segment, index, revision, second });
    }
    return bases.sort((one, other) => one.index - other.index || one.segment - other.segment);
  }

  /** The numbers of the segments from `from` on, in ascending order. */
  async *segmentNumbers(from = 0): AsyncGenerator<number, void, undefined> {
    const after = from === 0 ? undefined : padded(from - 1);
    for await (const name of this.#store.list(`line-${this.number}/log/`, after))
      if (SEGMENT_NAME.test(name)) yield Number(name);
  }

  /** The number of the last segment that is known to have been written, or -1. */
  async lastSegment(bases: readonly Base[]): Promise<number> {
    let last = bases.reduce((newest, { segment }) => Math.max(newest, segment), -1);
    for await (const number of this.segmentNumbers(last + 1)) last = number;
    return last;
  }

  /** `identity` is the cluster that the segment must belong to, if that is known. */
  async segment(number: number, identity?: string): Promise<Segment | Damage> {
    const name = this.segmentName(number);
    const damaged = (how: string): Damage => ({ damage: `${this.#store.locate(name)} is ${how}` });
    const bytes = await this.#store.read(name);
    if (bytes === null) return damaged('missing');
    const segment = this.#codec.decode(bytes);
    if (segment === null) return damaged('damaged: its checksum differs');
    const { header } = segment;
    const isInPlace = header.number === number && header.identity === (identity ?? header.identity);
    return isInPlace ? segment : damaged('a copy of another segment');
  }

  /** The header of the last intact segment up to `number`, or null. The search ends at `oldest`. */
  async headerUpTo(number: number, oldest: number): Promise<SegmentHeader | null> {
    for (let at = number; at >= oldest; at--) {
      const segment = await this.segment(at);
      if ('header' in segment) return segment.header;
    }
    return null;
  }

  /** Reads the segments from `first` to `last`. */
  async *segments(first: number, last: number, identity: string): AsyncGenerator<Segment | Damage> {
    const reads: Promise<Segment | Damage>[] = [];
    let [next, width] = [first, 2];
    for (;;) {
      while (next <= last && reads.length < width) {
        const read = this.segment(next++, identity);
        // A failure is thrown when the reader gets to it.
        read.catch(() => undefined);
        reads.push(read);
      }
      const segment = await reads.shift();
      if (segment === undefined) return;
      const fitting = 'data' in segment ? READ_AHEAD_BYTES / (segment.data.length + 1) : MAX_READS;
      width = Math.max(2, Math.min(width + 1, fitting, MAX_READS));
      yield segment;
    }
  }

  /** Reads a base and its log up to the segment `last`, in little memory. Returns the first damage, or null. */
  async findDamage(base: Base, last: number, identity: string): Promise<Damage | null> {
    const read = await this.readBase(base, identity, async ({ chunks }) => {
      while ((await chunks.next()).done !== true);
      return { isWhole: true };
    });
    if ('damage' in read) return read;
    for await (const segment of this.segments(base.segment + 1, last, identity))
      if ('damage' in segment) return segment;
    return null;
  }

  /** Lets `use` read a base. Returns the damage if opening the base or `use` fails with a {@link BackupError}. */
  async readBase<Result extends object>(
    base: Base,
    identity: string,
    use: (backup: OpenBackup) => Promise<Result>,
  ): Promise<Result | Damage> {
    const name = this.baseName(base);
    const object = await this.#store.open(name);
    if (object === null) return { damage: `${this.#store.locate(name)} is missing` };
    try {
      const backup = await openBackup(object, this.#key);
      if (backup.header.identity !== identity || backup.header.revision !== base.revision)
        throw new BackupError('it is a copy of another backup');
      return await use(backup);
    } catch (error) {
      if (!(error instanceof BackupError) || error instanceof UnreadableArchiveError) throw error;
      return { damage: `${this.#store.locate(name)} cannot be used: ${error.message}` };
    } finally {
      await object.close();
    }
  }
}

function padded(number: number): string {
  return String(number).padStart(SEGMENT_DIGITS, '0');
}
