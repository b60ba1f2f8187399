import type { Entry, HardState, LogIndex, LogPosition, LostEntries, OmittedEntries } from '../raft/types.ts';

/** What a log store holds when a node starts. */
export interface StoredLog {
  readonly hardState: HardState;
  /** The position just before the first stored entry: where the log was compacted or reset to; index 0 for a whole log. */
  readonly base: LogPosition;
  /** Set where entries at the beginning were not loaded. */
  readonly omitted?: OmittedEntries;
  /** The stored entries, contiguous, from `base.index + 1` or from the entry after the omitted ones. */
  readonly entries: readonly Entry[];
  /**
   * Set if entries were lost to damage. The node may then follow, but must not campaign, and votes only for a candidate
   * that has everything it had. This lasts until its log holds an entry of a later term, or follows a snapshot of one.
   */
  readonly lost?: LostEntries;
  /**
   * The entries salvaged from beyond the damage, if the log's former contents can be determined. They ascend, and the
   * last is at `lost.last`. There may be gaps between them, and before the first. The entries missing in a gap all have
   * the same term as the entries on both sides of it.
   */
  readonly salvaged?: readonly Entry[];
}

/** One write: both parts become durable together, or, after a crash, a prefix of "hard state, then entries" does. */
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
   * Reads what is stored. Called once, before anything else. Of entries up to `omitThrough` only the terms are needed; a
   * store need not load more.
   */
  load(omitThrough?: LogIndex): Promise<StoredLog>;
  /**
   * Reads entries from `from` on, through `through`, until their data exceed `maxBytes`; the first is always among them.
   * Null where they were compacted away or replaced. Only for entries whose `append` has resolved.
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
   * Whether space for more than the log has is about to run out: a node takes no commands then. What it must append all
   * the same still finds room. Default: it never is.
   */
  isSpaceLow?(): boolean;
  /** Makes everything durable and releases the store. Safe to call twice. */
  close(): Promise<void>;
}
