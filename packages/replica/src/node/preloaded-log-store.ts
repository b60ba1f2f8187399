import {
  RaftError,
  type Entry,
  type LogIndex,
  type LogPosition,
  type LogStore,
  type LogWrite,
  type StoredLog,
} from '@seaworthy/core';

const READ_BYTES = 1_048_576;

/** Wraps a log store, so that the checks before a start and the Raft node share one reading of the log. */
export class PreloadedLogStore implements LogStore {
  readonly #store: LogStore;
  #loaded: Promise<StoredLog> | null = null;
  /** Called whenever an append or a reset has ended. */
  onWritten: (() => void) | undefined;

  constructor(store: LogStore) {
    this.#store = store;
  }

  /**
   * Loads the log before the node starts; the node's `load` then reuses the result. Of the entries up to `committed`, only
   * the configurations are kept in memory.
   */
  preload(snapshot: LogIndex, committed: LogIndex = snapshot): Promise<StoredLog> {
    this.#loaded = this.#store
      .load(committed > snapshot ? committed : snapshot)
      .then((log) => this.#withConfigurations(log, snapshot));
    return this.#loaded;
  }

  /** Adds the configurations among the omitted entries, since a custom store is not required to list them. */
  async #withConfigurations(log: StoredLog, snapshot: LogIndex): Promise<StoredLog> {
    const { base, omitted } = log;
    if (omitted === undefined || omitted.configurations !== undefined) return log;
    const configurations: Entry[] = [];
    for (let next = Math.max(snapshot, base.index) + 1; next <= omitted.through;) {
      const entries = (await this.read(next as LogIndex, omitted.through, READ_BYTES)) ?? [];
      if (entries.length === 0)
        throw new RaftError('corrupt_state', `entry ${next} of the log cannot be read`);
      configurations.push(...entries.filter(({ kind }) => kind === 'configuration'));
      next += entries.length;
    }
    return { ...log, omitted: { ...omitted, configurations } };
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
