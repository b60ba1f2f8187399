import {
  logIndex,
  type Entry,
  type LogIndex,
  type LogPosition,
  type LogStore,
  type LogWrite,
  type StoredLog,
} from '@seaworthy/core';

import { ioError, StorageError } from '../errors.ts';
import { CommitDelay } from './commit-delay.ts';
import { LogOutline } from './outline.ts';
import { recoverLog } from './recover.ts';
import type { Wal, WalContext } from './wal.ts';

/** One call that waits for its sync. */
interface Waiting {
  add(wal: Wal): Promise<void>;
  resolve(): void;
  reject(error: StorageError): void;
}

/** A log that was loaded. */
interface OpenLog {
  readonly wal: Wal;
  /** The log as it will be once all calls so far have completed. */
  readonly outline: LogOutline;
}

/**
 * A {@link LogStore} on files. One sync runs at a time. All calls that are made meanwhile wait, and share the next sync
 * (group commit). The first failure is final and nothing is retried, since after a failed sync it is unknown what the
 * disk holds.
 */
export class FileLogStore implements LogStore {
  readonly #context: WalContext;
  readonly #delay: CommitDelay | null;
  /**
   * Resolves when loading is over. It does not resolve to the loaded entries, which would otherwise stay in memory for
   * the lifetime of the store.
   */
  #loading: Promise<void> | null = null;
  #open: OpenLog | null = null;
  #waiting: Waiting[] = [];
  #committing: Promise<void> | null = null;
  #removing: Promise<void> = Promise.resolve();
  /** The reads under way. */
  readonly #reading = new Set<Promise<unknown>>();
  #failure: StorageError | null = null;
  #closing: Promise<void> | null = null;

  constructor(context: WalContext) {
    this.#context = context;
    this.#delay = context.delaysCommits ? new CommitDelay(context.clock) : null;
  }

  /** Reads and verifies all stored data. Entries up to `omitThrough` are not loaded into memory. */
  async load(omitThrough: LogIndex = logIndex(0)): Promise<StoredLog> {
    if (this.#closing !== null) throw this.#closed();
    if (this.#loading !== null) throw this.#invalid('load() may be called only once');
    const loaded = this.#load(omitThrough);
    // If loading failed, its caller has already received the error.
    this.#loading = loaded.then(
      () => undefined,
      () => undefined,
    );
    return loaded;
  }

  /** See {@link LogStore.read}. It does not wait for a sync. A corrupt entry stops the store with `corrupt_log`. */
  async read(from: LogIndex, through: LogIndex, maxBytes: number): Promise<readonly Entry[] | null> {
    const open = this.#atWork();
    if (open instanceof StorageError) throw open;
    const { wal, outline } = open;
    if (!(from <= through && maxBytes >= 0))
      throw this.#invalid(
        `expected a range of entries and a number of bytes, got ${from}, ${through}, ${maxBytes}`,
      );
    if (from <= outline.base.index || through > outline.last.index) return null;
    const reading = wal.read(from, through, maxBytes);
    this.#reading.add(reading);
    try {
      return await reading;
    } catch (error) {
      throw this.#fail(error);
    } finally {
      this.#reading.delete(reading);
    }
  }

  append(write: LogWrite): Promise<void> {
    return this.#enqueue(
      (outline) => outline.append(write.hardState, write.entries),
      (wal) => wal.addWrite(write),
      write,
    );
  }

  compact(through: LogPosition): Promise<void> {
    const before = this.#open?.outline.base.index ?? 0;
    return this.#enqueue(
      (outline) => outline.compact(through),
      async (wal) => {
        if (through.index > before) await wal.addCompact(through);
      },
    );
  }

  reset(base: LogPosition): Promise<void> {
    return this.#enqueue(
      (outline) => outline.reset(base),
      (wal) => wal.addReset(base),
    );
  }

  /** See {@link Storage.removeUnused}. */
  async removeUnused(): Promise<void> {
    // An empty write resolves after the compactions before it have queued their removals.
    await this.append({ hardState: null, entries: [] });
    const { wal } = this.#open as OpenLog;
    this.#queueRemoval(() => wal.removeSpares());
    await this.#removing;
  }

  /** Whether the log waits for space on the disk, or for descriptors; see {@link Storage.isSpaceLow}. */
  isSpaceLow(): boolean {
    return this.#context.fileSystem.isWaiting || (this.#open?.wal.spaceIsLow ?? false);
  }

  /** How long the disk takes to make a write durable; see {@link Storage.syncMs}. */
  syncMs(): number {
    return this.#open?.wal.syncMs ?? 0;
  }

  /**
   * Reads the whole log again while it is in use, and yields the damage that it finds. Yields nothing before
   * {@link load}.
   */
  async *scrub(): AsyncGenerator<StorageError, void, undefined> {
    if (this.#open !== null && this.#closing === null) yield* this.#open.wal.scrub();
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #load(omitThrough: LogIndex): Promise<StoredLog> {
    try {
      const { replay, salvaged, wal } = await recoverLog(this.#context, omitThrough);
      const stored = { ...replay.stored, ...(salvaged !== null && { salvaged }) };
      this.#open = { wal, outline: new LogOutline(replay) };
      // The previous process may have crashed after a compaction, but before it removed the segments that the
      // compaction freed.
      this.#removeDead(wal);
      return stored;
    } catch (error) {
      throw this.#fail(error);
    }
  }

  /** Returns the open log, or the error that explains why it cannot be used. */
  #atWork(): OpenLog | StorageError {
    if (this.#failure !== null) return this.#failure;
    if (this.#closing !== null) return this.#closed();
    return this.#open ?? this.#invalid('load() must be called before any other method');
  }

  #enqueue(
    check: (outline: LogOutline) => string | null,
    add: (wal: Wal) => Promise<void>,
    write: LogWrite | null = null,
  ): Promise<void> {
    const open = this.#atWork();
    if (open instanceof StorageError) return Promise.reject(open);
    const { wal, outline } = open;
    const wrong = check(outline);
    if (wrong !== null) return this.#refuse(`expected ${wrong}`);
    return new Promise<void>((resolve, reject) => {
      this.#waiting.push({ add, resolve, reject });
      this.#delay?.add(write);
      this.#committing ??= this.#commitAll(wal);
    });
  }

  /** An invalid call also stops the store, once the calls before it have completed. */
  async #refuse(what: string): Promise<void> {
    const error = this.#invalid(what);
    this.#failure = error;
    await this.#committing;
    throw error;
  }

  async #commitAll(wal: Wal): Promise<void> {
    // Lets the caller finish its turn, so that all of its calls go into the first write.
    await Promise.resolve();
    while (this.#waiting.length > 0) {
      const others = this.#delay?.wait(wal.syncMs);
      if (others) await others;
      this.#delay?.syncBegins();
      const batch = this.#waiting.splice(0, this.#context.syncEach ? 1 : this.#waiting.length);
      await this.#commit(wal, batch);
    }
    this.#committing = null;
    if (this.#failure === null)
      wal.noteWatermark().catch((error: unknown) => {
        this.#fail(error);
      });
  }

  async #commit(wal: Wal, batch: readonly Waiting[]): Promise<void> {
    try {
      for (const call of batch) await call.add(wal);
      await wal.flush();
    } catch (cause) {
      const error = this.#fail(cause);
      const rest = this.#waiting;
      this.#waiting = [];
      for (const call of [...batch, ...rest]) call.reject(error);
      return;
    }
    this.#delay?.syncEnded();
    for (const call of batch) call.resolve();
    this.#removeDead(wal);
  }

  #removeDead(wal: Wal): void {
    const dead = wal.takeDead();
    if (dead.length > 0) this.#queueRemoval(() => wal.remove(dead));
  }

  #queueRemoval(remove: () => Promise<void>): void {
    this.#removing = this.#removing
      .then(() => (this.#failure === null ? remove() : undefined))
      .catch((error: unknown) => {
        this.#fail(error);
      });
  }

  async #close(): Promise<void> {
    this.#context.fileSystem.giveUp();
    await this.#loading;
    this.#open?.wal.giveUpSpace();
    await this.#committing;
    await this.#removing;
    await Promise.allSettled(this.#reading);
    const wal = this.#open?.wal;
    if (wal === undefined) return;
    if (this.#failure === null) await wal.close();
    else await wal.release().catch(() => undefined);
  }

  #fail(cause: unknown): StorageError {
    this.#failure ??= ioError('use', this.#context.directory, cause);
    return this.#failure;
  }

  #invalid(message: string): StorageError {
    return new StorageError('invalid_argument', message, { path: this.#context.directory });
  }

  #closed(): StorageError {
    return new StorageError('closed', 'the log was closed', { path: this.#context.directory });
  }
}
