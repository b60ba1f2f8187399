import type { WritesDone } from '../service/proposer.ts';
import type { Condition } from './conditions.ts';
import type { SeenEvent } from './event-ring.ts';
import type { SeenMessage } from './message-ring.ts';
import type { ServerStatus } from './status.ts';

/** @internal A node as it is now, and what happened there since somebody looked last. */
export interface NodeReport {
  /** Another one after each start. */
  readonly boot: number;
  readonly status: ServerStatus;
  readonly learners: readonly string[];
  /** The log as stretches of one term: where each begins, from the oldest entry that is left. */
  readonly terms: readonly (readonly [first: number, term: number])[];
  /** How much of its wait for a leader is over, from 0 to 1. */
  readonly impatience: number;
  /** Requests since the start. */
  readonly requests: number;
  /** Missing where the node is of an earlier release. */
  readonly writes?: Readonly<WritesDone>;
  /** Open connections of clients. */
  readonly connections: number;
  /** Bytes of keys and values, and how many there may be; 0: no limit. */
  readonly liveBytes: number;
  /** Absent in a look of an earlier release, whose quota counts `liveBytes`. */
  readonly quotaUsedBytes?: number;
  readonly quotaBytes: number;
  /** What somebody should see to. */
  readonly conditions: readonly Condition[];
  readonly events: readonly SeenEvent[];
  readonly messages: readonly SeenMessage[];
}

/** @internal A node of the cluster, and how to look at it. */
export interface NodeProbe {
  readonly node: string;
  /** Rejects where it does not answer. */
  readonly look: (since: number) => Promise<NodeReport>;
}
