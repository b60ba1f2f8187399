import type { Clock, Entry, HardState, LogPosition, LogWrite, LostEntries, Random } from '@seaworthy/core';
import { stillLost } from '@seaworthy/core/internal';

import { StorageError } from '../errors.ts';
import type { PatientFileSystem } from '../file-system/patient-file-system.ts';
import type { StorageIdentity } from '../identity.ts';
import { Shortage } from '../shortage.ts';
import type { WarningListener } from '../warnings.ts';
import { readEntries } from './read-entries.ts';
import { ENTRY_PREFIX_BYTES, MARK_BYTES, recordBytes } from './record.ts';
import type { LogBounds } from './replay.ts';
import { scrubLog } from './scrub-log.ts';
import { SegmentAllocator } from './segment-allocator.ts';
import { HEADER_BYTES } from './segment-header.ts';
import type { SegmentFile, SegmentList } from './segment-list.ts';
import { createSegment, type SegmentStart, type SegmentWriter } from './segment-writer.ts';
import { SyncGauge } from './sync-gauge.ts';
import type { Watermark, WatermarkFile } from './watermark.ts';

/** What a log needs to write its files. */
export interface WalContext {
  readonly onSync?: (ms: number) => void;
  readonly fileSystem: PatientFileSystem;
  /** The directory of the segments. */
  readonly directory: string;
  readonly identity: StorageIdentity;
  readonly random: Random;
  readonly clock: Clock;
  readonly segmentBytes: number;
  /** How many zero-filled segments are prepared before they are needed. */
  readonly segmentsAhead: number;
  /** Whether every call has a sync of its own. */
  readonly syncEach: boolean;
  /** Whether a sync on a slow disk may wait for more entries; see `commit-delay.ts`. */
  readonly delaysCommits: boolean;
  readonly onWarning: WarningListener;
  /** How to continue a damaged log; null if a damaged log is refused. */
  readonly repair: LogRepair | null;
}

/** What is needed to continue a damaged log. */
export interface LogRepair {
  /** The index of the newest snapshot that passes verification, or 0 if there is no such snapshot. */
  newestSnapshot(): Promise<number>;
}

/** The state from which a log continues. */
export interface WalState extends LogBounds {
  readonly hardState: HardState;
  readonly segments: SegmentList;
  readonly live: SegmentWriter;
  readonly watermark: WatermarkFile;
}

/** The pause before a full disk is asked for space again, in milliseconds. */
const RETRY_MS = 1000;

/**
 * Whether a call failed because the disk is full. Such a write can be repeated safely, because it changed only bytes
 * that it will write again. A failed sync must not be repeated, and has a different error code.
 */
function isOutOfSpace(error: unknown): boolean {
  return error instanceof StorageError && error.code === 'disk_full';
}

/** The maximum size of a hard state record, which holds a term and a node id of up to 63 bytes. */
const HARD_STATE_BYTES = recordBytes(8 + 63);

/** Treats the files of the log as one sequence of records. Added records are durable after the next {@link flush}. */
export class Wal {
  readonly #context: WalContext;
  readonly #space: Shortage;
  readonly #syncs: SyncGauge;
  readonly #allocator: SegmentAllocator;
  readonly #segments: SegmentList;
  readonly #watermark: WatermarkFile;
  #live: SegmentWriter;
  #hardState: HardState;
  /** Whether {@link #hardState} has yet to be recorded in the watermark. */
  #voted = false;
  #base: LogPosition;
  #last: LogPosition;
  #lost: LostEntries | null;

  constructor(context: WalContext, state: WalState) {
    this.#context = context;
    const { fileSystem, directory, clock, onWarning } = context;
    const [warning, isMissing] = ['space_low', isOutOfSpace] as const;
    this.#space = new Shortage({ clock, onWarning, warning, isMissing, retryMs: RETRY_MS });
    this.#allocator = new SegmentAllocator({ fileSystem, directory, clock, space: this.#space });
    this.#syncs = new SyncGauge(clock, context.onSync);
    this.#segments = state.segments;
    this.#watermark = state.watermark;
    this.#live = state.live;
    this.#hardState = state.hardState;
    this.#base = state.base;
    this.#last = state.last;
    this.#lost = state.lost;
  }

  async addWrite(write: LogWrite): Promise<void> {
    const { hardState, entries } = write;
    if (hardState !== null) {
      if (!this.#live.fits(HARD_STATE_BYTES)) await this.#roll(HARD_STATE_BYTES);
      this.#live.addHardState(hardState);
      this.#hardState = hardState;
      this.#voted = true;
    }
    for (const entry of entries) {
      const bytes = recordBytes(ENTRY_PREFIX_BYTES + entry.data.byteLength);
      if (!this.#live.fits(bytes)) await this.#roll(bytes);
      this.#segments.noteEntry(entry.index, this.#live.used);
      this.#live.addEntry(entry);
      this.#last = { index: entry.index, term: entry.term };
      this.#lost = stillLost(this.#lost, this.#last);
    }
  }

  async addCompact(through: LogPosition): Promise<void> {
    await this.#addPosition('compact', through);
    this.#base = through;
  }

  async addReset(base: LogPosition): Promise<void> {
    await this.#addPosition('reset', base);
    this.#base = base;
    this.#last = base;
    this.#lost = stillLost(this.#lost, base);
    this.#segments.noteReset();
  }

  async flush(): Promise<void> {
    await this.#sync(this.#live);
    if (this.#voted) await this.recordWatermark();
    this.#prepare();
  }

  /** Durably records in the watermark how far the log reaches. Everything that was added must be durable. */
  async recordWatermark(): Promise<void> {
    await this.#write(() => this.#watermark.record(this.#reached()));
    this.#voted = false;
  }

  /** Like {@link recordWatermark}, but without syncing or waiting. It is skipped if the disk has no space. */
  async noteWatermark(): Promise<void> {
    try {
      await this.#watermark.note(this.#reached());
    } catch (error) {
      if (!isOutOfSpace(error)) throw error;
    }
  }

  /**
   * The segments that compactions and resets have made obsolete. Call it right after a {@link flush}. The caller must
   * {@link remove} them in order.
   */
  takeDead(): readonly SegmentFile[] {
    return this.#segments.takeDead(this.#base.index);
  }

  /** Whether the last attempt to write, or to prepare the next segment, ran out of space. */
  get spaceIsLow(): boolean {
    return this.#space.isOn;
  }

  /** See {@link Storage.syncMs}. */
  get syncMs(): number {
    return this.#syncs.ms;
  }

  /**
   * Reads the entries from index `from` to index `through`, which must be durable, until their data exceed `maxBytes`.
   * It returns the entries as they are at the time of the call, even if later writes replace them. It returns null if a
   * compaction removes them during the read.
   */
  read(from: number, through: number, maxBytes: number): Promise<readonly Entry[] | null> {
    const files = (): readonly SegmentFile[] => this.#segments.files;
    const stretches = this.#segments.find(from, through);
    return readEntries(this.#context.fileSystem, files, stretches, { from, through, maxBytes });
  }

  /** Reads the whole log again, and yields the problems that it finds; see {@link scrubLog}. */
  scrub(): AsyncGenerator<StorageError, void, undefined> {
    const { fileSystem, identity } = this.#context;
    const files = (): readonly SegmentFile[] => this.#segments.files;
    return scrubLog({ fileSystem, identity, files, durable: () => this.#live.durable });
  }

  /** Stops waiting for space, so that the waiting calls fail. */
  giveUpSpace(): void {
    this.#space.giveUp();
  }

  /** Removes segments one by one, oldest first and each durably, so that a crash never leaves a gap. */
  async remove(files: readonly SegmentFile[]): Promise<void> {
    for (const { path } of files) await this.#write(() => this.#allocator.retire(path));
  }

  /** Removes the segments that are kept for reuse. */
  removeSpares(): Promise<void> {
    return this.#allocator.removeSpares();
  }

  /** Writes a final mark and closes the files. */
  async close(): Promise<void> {
    try {
      await this.#live.mark();
      await this.recordWatermark();
    } finally {
      await this.release();
    }
  }

  /** Closes the files without writing anything. */
  async release(): Promise<void> {
    try {
      await this.#allocator.close();
    } finally {
      await this.#watermark.close().finally(() => this.#live.close());
    }
  }

  /**
   * Prepares upcoming segments. The last of the `segmentsAhead` files is requested only once the current segment is
   * half full. The request becomes urgent when the current segment is three quarters full.
   */
  #prepare(): void {
    const { segmentBytes, segmentsAhead } = this.#context;
    const used = this.#live.used / this.#live.header.bytes;
    this.#allocator.prepare(segmentBytes, used > 1 / 2 ? segmentsAhead : segmentsAhead - 1, used > 3 / 4);
  }

  #reached(): Watermark {
    const { header, durable } = this.#live;
    return { sequence: header.sequence, durable, hardState: this.#hardState };
  }

  async #addPosition(type: 'compact' | 'reset', position: LogPosition): Promise<void> {
    const bytes = recordBytes(ENTRY_PREFIX_BYTES);
    if (!this.#live.fits(bytes)) await this.#roll(bytes);
    this.#live.addPosition(type, position);
  }

  /** Makes the records that were added to a segment durable. */
  async #sync(segment: SegmentWriter): Promise<void> {
    if (segment.used === segment.durable) return;
    await this.#write(() => this.#syncs.measure(() => segment.flush()));
  }

  /** Repeats `work` until the disk has space for it. */
  #write<Value>(work: () => Promise<Value>): Promise<Value> {
    return this.#space.overcome(this.#context.directory, work);
  }

  /** Continues in a new segment that has room for a record of `bytes` bytes. The full segment is made durable first. */
  async #roll(bytes: number): Promise<void> {
    const full = this.#live;
    await this.#sync(full);
    const needed = HEADER_BYTES + HARD_STATE_BYTES + bytes + MARK_BYTES;
    const { fileSystem, directory, identity, random, segmentBytes } = this.#context;
    const blank = await this.#allocator.take(Math.max(segmentBytes, needed));
    const start: SegmentStart = {
      identity,
      sequence: full.header.sequence + 1,
      salt: random.uint32(),
      chain: full.chain,
      base: this.#base,
      last: this.#last,
      resumes: null,
      lost: this.#lost,
      hardState: this.#hardState,
    };
    this.#live = await createSegment(fileSystem, directory, blank, start, (work) => this.#write(work));
    this.#segments.add(this.#live.path, this.#live.header);
    await full.close();
    // Record the segment before anything in it is acknowledged, so that its loss would be detected.
    await this.recordWatermark();
  }
}
