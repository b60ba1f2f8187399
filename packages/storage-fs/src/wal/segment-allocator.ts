import type { Clock } from '@seaworthy/core';

import { attempt, ioError, type StorageError } from '../errors.ts';
import type { FileHandle, FileSystem } from '../file-system/file-system.ts';
import { publish, syncParent, TEMPORARY } from '../file-system/whole-files.ts';
import type { Shortage } from '../shortage.ts';
import { ZEROS } from './numbers.ts';

/** A synced file of zeros under a temporary name. */
export interface BlankFile {
  readonly file: FileHandle;
  readonly path: string;
  readonly bytes: number;
}

/** Controls how fast a file is filled with zeros. */
interface Pace {
  isStopped(): boolean;
  isUrgent(): boolean;
  /** The pause between two pieces of the file. It is skipped if the file is needed urgently. */
  rest(): Promise<void>;
}

const AT_ONCE: Pace = { isStopped: () => false, isUrgent: () => true, rest: () => Promise.resolve() };

/** What an allocator works with. */
export interface AllocatorContext {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly clock: Clock;
  /** Retries calls while disk space is short. */
  readonly space: Shortage;
}

/** How many old segments are kept for reuse: about as many as are filled between two snapshots. */
const MAX_SPARES = 4;

/**
 * The pause between two pieces of a file, in milliseconds, while no append waits for the file. Writing it in one go
 * would delay the real work of the process and the disk.
 */
const REST_MS = 4;

const PIECE_BYTES = 512 * 1024;

/**
 * Prepares the files that become segments, ahead of time and in the background. A sync after overwriting existing bytes
 * costs a third less than a sync after appending, and a full disk is noticed while the current segment still has room.
 * If space is short, the allocator keeps retrying.
 *
 * Some segments that the log no longer needs are kept and reused. Their pages are in memory and their blocks are
 * allocated, so zeroing them costs a fraction of creating a new file.
 */
export class SegmentAllocator {
  readonly #context: AllocatorContext;
  readonly #ready: BlankFile[] = [];
  /** The paths of old segments that can be zeroed and reused. Nothing relies on their contents. */
  readonly #spares: string[] = [];
  #count = 0;
  #making: Promise<void> | null = null;
  #failure: StorageError | null = null;
  #stopped = false;
  /** Whether the log waits for a file, or will soon. */
  #isUrgent = false;
  /** Ends the pause between two pieces of a file. */
  #hurry: () => void = () => undefined;
  readonly #pace: Pace = {
    isStopped: () => this.#stopped,
    isUrgent: () => this.#isUrgent || this.#stopped,
    rest: () => this.#rest(),
  };

  constructor(context: AllocatorContext) {
    this.#context = context;
  }

  /**
   * Prepares `count` files of `bytes` bytes in the background. With `isUrgent`, the files are written without pauses.
   */
  prepare(bytes: number, count: number, isUrgent: boolean): void {
    this.#isUrgent = isUrgent;
    if (isUrgent) this.#hurry();
    if (this.#making !== null || this.#stopped || this.#failure !== null) return;
    if (this.#ready.length >= count) return;
    this.#making = this.#makeOne(bytes).finally(() => {
      this.#making = null;
      this.prepare(bytes, count, this.#isUrgent);
    });
  }

  /** Returns a blank file of at least `bytes` bytes. If the disk is full, it waits for space. */
  async take(bytes: number): Promise<BlankFile> {
    while (this.#ready.length === 0) {
      this.prepare(bytes, 1, true);
      await this.#making;
      if (this.#failure !== null) throw this.#failure;
      if (this.#stopped) throw ioError('prepare', this.#context.directory, new Error('the log was closed'));
    }
    const blank = this.#ready.shift() as BlankFile;
    return blank.bytes < bytes ? await this.#lengthen(blank, bytes) : blank;
  }

  /** Durably removes the name of a segment that the log no longer needs. The file is then reused or deleted. */
  async retire(path: string): Promise<void> {
    const { fileSystem, directory } = this.#context;
    if (this.#spares.length >= MAX_SPARES || this.#stopped) {
      await attempt('remove', path, () => fileSystem.remove(path));
      await syncParent(fileSystem, path);
    } else {
      const spare = `${directory}/spare-${this.#count++}${TEMPORARY}`;
      // The segment still belongs to the log until the rename is durable, so it must not be reused earlier.
      await publish(fileSystem, path, spare);
      this.#spares.push(spare);
    }
    this.#context.space.retry();
  }

  /** Stops preparing files, and removes the prepared files that were not used. */
  async close(): Promise<void> {
    const { fileSystem, space } = this.#context;
    this.#stopped = true;
    space.giveUp();
    this.#hurry();
    await this.#making;
    for (const blank of this.#ready.splice(0)) await discard(fileSystem, blank);
    await this.removeSpares();
  }

  async removeSpares(): Promise<void> {
    for (const spare of this.#spares.splice(0))
      await attempt('remove', spare, () => this.#context.fileSystem.remove(spare));
  }

  /** Creates a file, and keeps retrying while the disk is full. */
  async #makeOne(bytes: number): Promise<void> {
    const { fileSystem, directory, space } = this.#context;
    const make = async (): Promise<BlankFile> =>
      (await this.#reuse(bytes)) ?? (await makeBlank(this.#context, bytes, this.#count++, this.#pace));
    try {
      const made = await space.overcome(directory, make);
      // If discarding the file fails, the next start removes it.
      if (this.#stopped) await discard(fileSystem, made).catch(() => undefined);
      else this.#ready.push(made);
    } catch (cause) {
      if (!this.#stopped) this.#failure = ioError('prepare', directory, cause);
    }
  }

  /** Turns a spare file into a blank file; null if there is no spare of that size. */
  async #reuse(bytes: number): Promise<BlankFile | null> {
    const { fileSystem } = this.#context;
    const path = this.#spares.shift();
    if (path === undefined) return null;
    const file = await attempt('open', path, () => fileSystem.open(path, 'write'));
    const blank = { file, path, bytes };
    if ((await attempt('read', path, () => file.size())) !== bytes) {
      await discard(fileSystem, blank);
      return null;
    }
    await fillOrDiscard(fileSystem, blank, this.#pace);
    return blank;
  }

  /** Pauses to let other work run. The pause ends early if the file becomes urgent. */
  #rest(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#context.clock.schedule(REST_MS, resolve);
      this.#hurry = () => {
        cancel();
        resolve();
      };
    });
  }

  async #lengthen(blank: BlankFile, bytes: number): Promise<BlankFile> {
    const longer = { ...blank, bytes };
    this.#isUrgent = true;
    await this.#context.space.overcome(blank.path, () => fill(longer, blank.bytes, this.#pace));
    return longer;
  }
}

/** Creates a blank file now, or fails with `disk_full`. If it is stopped midway, the file is incomplete. */
export async function makeBlank(
  { fileSystem, directory }: Pick<AllocatorContext, 'fileSystem' | 'directory'>,
  bytes: number,
  number = 0,
  pace: Pace = AT_ONCE,
): Promise<BlankFile> {
  const path = `${directory}/next-${number}${TEMPORARY}`;
  const file = await attempt('create', path, () => fileSystem.open(path, 'create'));
  const blank = { file, path, bytes };
  await fillOrDiscard(fileSystem, blank, pace);
  return blank;
}

async function fillOrDiscard(fileSystem: FileSystem, blank: BlankFile, pace: Pace): Promise<void> {
  try {
    await fill(blank, 0, pace);
  } catch (error) {
    await discard(fileSystem, blank).catch(() => undefined);
    throw error;
  }
}

async function fill({ file, path, bytes }: BlankFile, from: number, pace: Pace): Promise<void> {
  for (let at = from; at < bytes && !pace.isStopped(); at += PIECE_BYTES) {
    const zeros = ZEROS.subarray(0, Math.min(PIECE_BYTES, bytes - at));
    await attempt('write', path, () => file.write([zeros], at));
    if (pace.isUrgent() || at + PIECE_BYTES >= bytes) continue;
    await attempt('sync', path, () => file.datasync());
    await pace.rest();
  }
  if (!pace.isStopped()) await attempt('sync', path, () => file.datasync());
}

async function discard(fileSystem: FileSystem, { file, path }: BlankFile): Promise<void> {
  await attempt('close', path, () => file.close());
  await attempt('remove', path, () => fileSystem.remove(path));
}
