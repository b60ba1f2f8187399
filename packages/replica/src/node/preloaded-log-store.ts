import type { Entry, LogIndex, LogPosition, LogStore, LogWrite, StoredLog } from '@seaworthy/core';

/** Wraps a log store, so that the checks before a start and the Raft node share one reading of the log. */
export class PreloadedLogStore implements LogStore {
  readonly #store: LogStore;
  #loaded: Promise<StoredLog> | null = null;
  /** Called whenever an append or a reset has ended. */
  onWritten: (() => void) | undefined;

  constructor(store: LogStore) {
    this.#store = store;
  }

  /** Loads the log before the node starts; the node's `load` then reuses the result. */
  preload(omitThrough: LogIndex): Promise<StoredLog> {
    this.#loaded = this.#store.load(omitThrough);
    return this.#loaded;
  }

  load(omitThrough?: LogIndex): Promise<StoredLog> {
    const loaded = this.#loaded ?? this.#store.load(omitThrough);
    this.#loaded = null;
    return loaded;
  }

  read(from: LogIndex, through: LogIndex, maxBytes: number): Promise<readonly Entry[] | null> {
    return this.#store.read(from, through, maxBytes);
  }

  append(write: LogWrite): Promise<void> {
    return this.#observed(this.#store.append(write));
  }

  compact(through: LogPosition): Promise<void> {
    return this.#store.compact(through);
  }

  reset(base: LogPosition): Promise<void> {
    return this.#observed(this.#store.reset(base));
  }

  isSpaceLow(): boolean {
    return this.#store.isSpaceLow?.() ?? false;
  }

  close(): Promise<void> {
    return this.#store.close();
  }

  #observed(write: Promise<void>): Promise<void> {
    if (this.onWritten !== undefined) write.then(this.onWritten, this.onWritten);
    return write;
  }
}
