import type {
  Cancel,
  Clock,
  Entry,
  LogIndex,
  LogPosition,
  LogStore,
  LogWrite,
  NodeEvent,
  StoredLog,
} from '@seaworthy/core';

import { AppendTimes } from './append-times.ts';

/** A compaction waits for the archive at most this long, and only until the log has grown by this many bytes. */
const MAX_WAIT_MS = 600_000;
const MAX_GROWTH_BYTES = 256 * 1_048_576;

export interface ArchivedLogOptions {
  readonly clock: Clock;
  /** The last index that the archives have; Infinity without an archive. */
  readonly stored: () => number;
  /** Whether the disk can spare the space of entries that the node itself no longer needs. */
  readonly hasRoom: () => boolean;
}

interface Postponed {
  readonly through: LogPosition;
  /** The value of `#appendedBytes` at which the compaction stops waiting. */
  readonly dueAtBytes: number;
  readonly cancel: Cancel;
}

/**
 * The log of a node, as an archiver needs it. It records when entries were appended, and it postpones the removal of
 * compacted entries that the archive lacks. Raft keeps only a thousand entries behind a snapshot, which under load is
 * less than a healthy archiver lags. Postponing takes disk space but no memory, and a log store may always keep entries
 * that it was told to forget.
 */
export class ArchivedLog implements LogStore {
  readonly times = new AppendTimes();
  readonly #store: LogStore;
  readonly #options: ArchivedLogOptions;
  /** The term in which this node leads, or 0. */
  #ledTerm = 0;
  #lastIndex = 0;
  #lastWrite: Promise<void> = Promise.resolve();
  #appendedBytes = 0;
  /** The oldest first. */
  readonly #postponed: Postponed[] = [];

  constructor(store: LogStore, options: ArchivedLogOptions) {
    this.#store = store;
    this.#options = options;
  }

  /** The index of the last entry that this process has appended, or 0. */
  get lastAppended(): number {
    return this.#lastIndex;
  }

  see(event: NodeEvent): void {
    if (event.type === 'role') this.#ledTerm = event.role === 'leader' ? event.term : 0;
    if (event.type === 'stopped' || event.type === 'failed') this.#cancelCompactions();
  }

  /** Resolves once every entry that was appended so far can be read. A node may apply an entry before that. */
  written(): Promise<void> {
    return this.#lastWrite;
  }

  /** Carries out the postponed compactions that no longer have a reason to wait. */
  review(): void {
    const due = this.#postponed.findLast(
      ({ through, dueAtBytes }) => this.#appendedBytes >= dueAtBytes || !this.#shouldKeep(through),
    );
    if (due !== undefined) this.#compactLate(due.through);
  }

  load(omitThrough?: LogIndex): Promise<StoredLog> {
    return this.#store.load(omitThrough);
  }

  read(from: LogIndex, through: LogIndex, maxBytes: number): Promise<readonly Entry[] | null> {
    return this.#store.read(from, through, maxBytes);
  }

  append(write: LogWrite): Promise<void> {
    const [first] = write.entries;
    if (first !== undefined) {
      const second = Math.floor(this.#options.clock.wallNow() / 1_000);
      this.times.add(first.index, second, first.term === this.#ledTerm);
      this.#lastIndex = first.index + write.entries.length - 1;
    }
    this.#lastWrite = this.#store.append(write);
    if (this.#postponed.length > 0) {
      for (const { data } of write.entries) this.#appendedBytes += data.length;
      this.review();
    }
    return this.#lastWrite;
  }

  compact(through: LogPosition): Promise<void> {
    if (!this.#shouldKeep(through)) return this.#compact(through);
    const cancel = this.#options.clock.schedule(MAX_WAIT_MS, () => this.#compactLate(through));
    this.#postponed.push({ through, dueAtBytes: this.#appendedBytes + MAX_GROWTH_BYTES, cancel });
    return this.#lastWrite;
  }

  reset(base: LogPosition): Promise<void> {
    this.#cancelCompactions();
    this.times.forget(base.index);
    this.#lastWrite = this.#store.reset(base);
    return this.#lastWrite;
  }

  isSpaceLow(): boolean {
    return this.#store.isSpaceLow?.() ?? false;
  }

  close(): Promise<void> {
    this.#cancelCompactions();
    return this.#store.close();
  }

  #shouldKeep({ index }: LogPosition): boolean {
    return this.#options.stored() < index && !this.isSpaceLow() && this.#options.hasRoom();
  }

  #compactLate(through: LogPosition): void {
    // A store that has failed rejects the next append too, which stops the node.
    this.#compact(through).catch(() => undefined);
  }

  #compact(through: LogPosition): Promise<void> {
    this.#cancelCompactions(through.index);
    // With an archive, other members may still have these entries, and they ask the leader for the times.
    if (this.#options.stored() === Infinity) this.times.forget(through.index);
    return this.#store.compact(through);
  }

  #cancelCompactions(throughIndex = Infinity): void {
    while (this.#postponed[0] !== undefined && this.#postponed[0].through.index <= throughIndex)
      this.#postponed.shift()?.cancel();
  }
}
