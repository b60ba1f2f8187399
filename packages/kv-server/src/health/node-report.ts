import type { WritesDone } from '../service/write-batcher.ts';
import type { Condition } from './conditions.ts';
import type { SeenEvent } from './event-ring.ts';
import type { SeenMessage } from './message-ring.ts';
import type { ServerStatus } from './status.ts';

/** @internal A node's current state, and its events since the previous report. */
export interface NodeReport {
  /** Changes with each restart. */
  readonly boot: number;
  readonly status: ServerStatus;
  readonly learners: readonly string[];
  /**
   * The log as runs of entries with the same term, starting at the oldest entry that is still kept. Each run is given
   * by its first index and its term.
   */
  readonly terms: readonly (readonly [first: number, term: number])[];
  /** The elapsed fraction of the node's election timeout, from 0 to 1. */
  readonly impatience: number;
  /** The number of requests since the node started. */
  readonly requests: number;
  /** Absent in old recordings. */
  readonly writes?: Readonly<WritesDone>;
  /** Open connections of clients. */
  readonly connections: number;
  /** Bytes of keys and values. */
  readonly liveBytes: number;
  /** Absent in old recordings, in which the quota applies to `liveBytes`. */
  readonly quotaUsedBytes?: number;
  /** The quota in bytes, or 0 if there is no limit. */
  readonly quotaBytes: number;
  /** The conditions that need an operator's attention. */
  readonly conditions: readonly Condition[];
  readonly events: readonly SeenEvent[];
  readonly messages: readonly SeenMessage[];
}

/** @internal A node of the cluster, and how to fetch its report. */
export interface NodeProbe {
  readonly node: string;
  /** Fetches the report; rejects if the node does not answer. */
  readonly look: (since: number) => Promise<NodeReport>;
}
