/** What a power loss has removed from a node's files. */
export interface PowerLoss {
  readonly files: number;
  /** The files that lost data, or are gone. */
  readonly lostFiles: number;
  /** The count is exact for appends. For an overwrite, the whole block of 4 KiB is counted. */
  readonly lostBytes: number;
  /**
   * Whether the files have not changed since all disks were synced with {@link Disks.sync}, just before the first
   * operation.
   */
  readonly isUnused?: boolean;
}

/** A file in a node's data directory. */
export interface DataFile {
  /** Relative to the data directory. */
  readonly path: string;
  /** Without preallocated zeros. */
  readonly dataBytes: number;
  readonly secondsSinceWrite: number;
  /** Changes with the content. */
  readonly fingerprint: number;
}

/**
 * `at` is in [0, 1), and selects one of the file's non-zero bytes. For a truncation, it selects among only the last 64
 * KiB of those bytes.
 */
export type FileDamage =
  | { readonly kind: 'flip'; readonly at: number; readonly bit: number }
  | { readonly kind: 'truncate'; readonly at: number };

export interface DamagedFile {
  readonly offset: number;
  /** How many bytes of data were changed or cut off. */
  readonly bytes: number;
  /** Undoes the damage while the node is down. Resolves with false, and does nothing, if the file has changed since. */
  repair(): Promise<boolean>;
}

/** Freezes that repeat, in milliseconds. */
export interface FreezeCycle {
  readonly frozenMs: number;
  readonly thawedMs: number;
}

/**
 * A moment at which a crash is most likely to leave files inconsistent.
 * - `write`: the node has changed a file, and has not yet synced it.
 * - `append`: like `write`, but if possible the change is an append that spans two sectors.
 * - `replacement`: the first change after the node has renamed or deleted a file, as snapshots and compactions do.
 * - `stall`: a `write` that a slow disk has delayed. A node that answers before it syncs has then had time to answer.
 */
export type CrashPoint = 'write' | 'append' | 'replacement' | 'stall';

export interface InterruptedWrite {
  /**
   * Called after a power loss. Leaves only the first sector of the lost write on the disk. Resolves with false if there
   * is no write to tear.
   */
  tear(): Promise<boolean>;
}

/** The nodes' data directories, for disk faults. */
export interface Disks {
  /** @internal Whether a node has been given a disk of its own. */
  readonly wereMade?: boolean;
  /**
   * Why the `need` cannot be met here; undefined if it can. `device`: each data directory is a filesystem of its own,
   * which all methods except `files` and `damage` need. `files`: the files can be read and changed.
   */
  unavailable(need: 'device' | 'files'): Promise<string | undefined>;
  /**
   * Flushes the page cache to the disk of a node, or to the disks of all nodes. Does nothing if the nodes have no disks
   * of their own.
   */
  sync(node?: string): Promise<void>;
  /** Drops what was not synced, and mounts the disk again. The node must be down. */
  powerCycle(node: string): Promise<PowerLoss>;
  /**
   * Stops the node's processes at its next crash point. The node must then be killed. Resolves with undefined if the
   * node reaches no crash point within `withinMs`.
   */
  stopAt?(node: string, point: CrashPoint, withinMs: number): Promise<InterruptedWrite | undefined>;
  /** Takes all free space, until {@link Disks.free}. */
  fill(node: string): Promise<void>;
  free(node: string): Promise<void>;
  /**
   * Blocks all writes until {@link Disks.thaw}. With a `cycle`, the disk is instead frozen and thawed repeatedly. Each
   * freeze begins with a sync.
   */
  freeze(node: string, cycle?: FreezeCycle): Promise<void>;
  /** The number of freezes since {@link Disks.freeze} during which a thread of the node waited for the disk. */
  blocked(node: string): Promise<number>;
  thaw(node: string): Promise<void>;
  files(node: string): Promise<readonly DataFile[]>;
  /** The node must be down. */
  damage(node: string, path: string, damage: FileDamage): Promise<DamagedFile>;
  /** The nodes whose files were damaged so far. */
  readonly damaged: ReadonlySet<string>;
  /** The end of what the node has printed. */
  output(node: string): Promise<string>;
}
