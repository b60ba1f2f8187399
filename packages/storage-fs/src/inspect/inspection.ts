import type { Configuration, HardState, LogPosition, LostEntries } from '@seaworthy/core';

import type { StorageErrorCode } from '../errors.ts';
import type { StorageIdentity } from '../identity.ts';

/** What is wrong with a part of a data directory. */
export interface Problem {
  readonly code: StorageErrorCode;
  readonly path: string;
  /** A human-readable description. */
  readonly message: string;
}

/** One segment of the log, inspected independently of the other segments. */
export interface SegmentInspection {
  readonly path: string;
  readonly sequence: number;
  /** The size of the file, and how much of it the header and the valid records use, in bytes. */
  readonly bytes: number;
  readonly used: number;
  /** The number of records that pass verification. */
  readonly records: number;
  /**
   * The first and the last entry written to the segment, including overwritten entries. Null if it holds no entries.
   */
  readonly entries: { readonly first: LogPosition; readonly last: LogPosition } | null;
  /**
   * Set if this segment continues the log after damage. It gives the earlier segment, and the byte in that segment,
   * from which the log continues.
   */
  readonly resumes: { readonly sequence: number; readonly at: number } | null;
}

/** One snapshot. */
export interface SnapshotInspection {
  readonly path: string;
  readonly index: number;
  readonly term: number;
  readonly id: string;
  readonly voters: readonly string[];
  readonly configuration: Configuration;
  /** The number of chunks and of data bytes, all of which were verified. */
  readonly chunks: number;
  readonly bytes: number;
}

/** What a data directory holds. */
export interface Inspection {
  readonly path: string;
  readonly identity: StorageIdentity | null;
  /** The watermark, a record outside the log of how far the log reaches. Null if neither of its two slots is valid. */
  readonly watermark: {
    readonly sequence: number;
    readonly durable: number;
    readonly hardState: HardState;
  } | null;
  /** The readable segments, oldest first. */
  readonly segments: readonly SegmentInspection[];
  /** The log as a starting node would load it. Null if the log cannot be verified. */
  readonly log: {
    readonly hardState: HardState;
    readonly base: LogPosition;
    readonly last: LogPosition;
    readonly entries: number;
    /**
     * The bytes after the last valid record that were being written when the node stopped. The next start erases them.
     */
    readonly tornBytes: number;
    /** Set if entries were lost to damage. */
    readonly lost: LostEntries | null;
  } | null;
  /**
   * For a log that cannot be verified, the last entry before the damage, from which a start with `repair` continues.
   * Null if there is no such entry, or no damage.
   */
  readonly remains: LogPosition | null;
  /** The snapshots that pass verification, oldest first. */
  readonly snapshots: readonly SnapshotInspection[];
  /** The newest configuration in the log, or else in a snapshot; null if neither has one. */
  readonly configuration: Configuration | null;
  /** The program's note, as JSON, or in hexadecimal if it is not JSON. Null if there is no note, or it is damaged. */
  readonly note: { readonly bytes: number; readonly text: string } | null;
  /** Files that were set aside, are temporary, or do not belong here. */
  readonly otherFiles: readonly string[];
  readonly problems: readonly Problem[];
}
