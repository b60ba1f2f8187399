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
  /** The log as runs of one term, each with its first index, from the oldest entry left. */
  readonly terms: readonly (readonly [first: number, term: number])[];
  /** The elapsed fraction of its election timeout, from 0 to 1. */
  readonly impatience: number;
  /** Requests since the start. */
  readonly requests: number;
  /** Missing where the node is of an earlier release. */
  readonly writes?: Readonly<WritesDone>;
  /** Open connections of clients. */
  readonly connections: number;
  /** Bytes of keys and values. */
  readonly liveBytes: number;
  /** Absent in a report of an earlier release, whose quota counts `liveBytes`. */
  readonly quotaUsedBytes?: number;
  /** 0: no limit. */
  readonly quotaBytes: number;
  /** Conditions that need an operator. */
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
