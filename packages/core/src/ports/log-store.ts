import type { Entry, HardState, LogIndex, LogPosition, LostEntries, OmittedEntries } from '../raft/types.ts';

/** What a log store holds when a node starts. */
export interface StoredLog {
  readonly hardState: HardState;
  /**
   * The position just before the first stored entry, up to which the log was compacted or reset. Its index is 0 if the
   * log is complete.
   */
  readonly base: LogPosition;
  /** Set if entries at the beginning were not loaded. */
  readonly omitted?: OmittedEntries;
  /** The stored entries, contiguous, from `base.index + 1` or from the entry after the omitted ones. */
  readonly entries: readonly Entry[];
  /**
   * Set if entries were lost to disk damage. The node may then follow a leader, but must not campaign, and votes only
   * for a candidate that has all the entries that this node had. These restrictions last until the node's log holds an
   * entry of a later term, or follows a snapshot of a later term.
   */
  readonly lost?: LostEntries;
  /**
   * The entries salvaged from beyond the damage, if the log's former contents can be determined. They are in ascending
   * order, and the last is at `lost.last`. There may be gaps between them, and before the first. The entries that are
   * missing in a gap all have the same term as the entries on both sides of that gap.
   */
  readonly salvaged?: readonly Entry[];
}

/**
 * One write. Its hard state and its entries become durable together. After a crash, only a prefix of the write may be
 * durable, with the hard state coming before the entries.
 */
export interface LogWrite {
  readonly hardState: HardState | null;
  /**
   * Contiguous entries. They replace everything stored at and after the index of the first one. The first index is
   * at most one beyond the last stored entry.
   */
  readonly entries: readonly Entry[];
}

/**
 * A node's durable log, term and vote. Calls take effect in the order in which they were made, and their promises
 * settle in that order, except those of `read`. A caller need not wait for one call before making the next, and an
 * implementation makes all waiting writes durable with one sync. A rejected promise is final: the store accepts nothing
 * afterwards, and the node stops.
 */
export interface LogStore {
  /**
   * Reads the stored state. Called once, before any other method. For entries up to `omitThrough`, only the terms are
   * needed, so a store need not load their data.
   */
  load(omitThrough?: LogIndex): Promise<StoredLog>;
  /**
   * Reads the entries from `from` to `through` inclusive, and stops early once their data exceed `maxBytes`. The first
   * entry is always included. Returns null if the entries were compacted away or replaced. Call this only for entries
   * whose `append` has resolved.
   */
  read(from: LogIndex, through: LogIndex, maxBytes: number): Promise<readonly Entry[] | null>;
  /** Resolves when `write` would survive a crash. */
  append(write: LogWrite): Promise<void>;
  /**
   * Forgets the entries up to and including `through`, which a durable snapshot covers. Some of them may stay stored.
   */
  compact(through: LogPosition): Promise<void>;
  /** Replaces the whole log by an empty one that begins after `base`, keeping term and vote. */
  reset(base: LogPosition): Promise<void>;
  /**
   * Whether the log is about to run out of space. The node then accepts no new commands. There must still be enough
   * space for the entries that the node has to append anyway. If this method is missing, space is never considered low.
   */
  isSpaceLow?(): boolean;
  /** Makes everything durable and releases the store. Safe to call twice. */
  close(): Promise<void>;
}
