import type { Configuration, HardState, LogPosition, LostEntries } from '@seaworthy/core';

import type { StorageErrorCode } from '../errors.ts';
import type { StorageIdentity } from '../identity.ts';

/** What is wrong with a part of a data directory. */
export interface Problem {
  readonly code: StorageErrorCode;
  readonly path: string;
  /** A sentence for people. */
  readonly message: string;
}

/** One segment of the log, by itself. */
export interface SegmentInspection {
  readonly path: string;
  readonly sequence: number;
  /** The size of the file, and how much of it the header and the valid records use, in bytes. */
  readonly bytes: number;
  readonly used: number;
  /** Records that verify. */
  readonly records: number;
  /** First and last entry written to it, overwritten ones too; null where it holds none. */
  readonly entries: { readonly first: LogPosition; readonly last: LogPosition } | null;
  /** Set if the log continued in this segment after damage: the segment and the byte from which it continued. */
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
  /** Chunks and bytes of data, all verified. */
  readonly chunks: number;
  readonly bytes: number;
}

/** What a data directory holds. */
export interface Inspection {
  readonly path: string;
  readonly identity: StorageIdentity | null;
  /** The watermark, which records outside the log how far the log reaches; null if neither of its slots is valid. */
  readonly watermark: {
    readonly sequence: number;
    readonly durable: number;
    readonly hardState: HardState;
  } | null;
  /** The readable segments, oldest first. */
  readonly segments: readonly SegmentInspection[];
  /** The log as a node would find it; null where it cannot be verified. */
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
