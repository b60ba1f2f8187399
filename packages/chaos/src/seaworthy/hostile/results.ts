import type { Health } from './health-probe.ts';
import type { HostileAnswer } from './job.ts';
import type { KindName } from './kinds/index.ts';
import type { ResourceUsage, LogFindings, CurrentLeader } from './server-probes.ts';

/** The baseline client's latencies, in milliseconds. */
export interface Latencies {
  readonly requests: number;
  readonly medianMs: number;
  readonly p99Ms: number;
  readonly longestMs: number;
}

/** The baseline client's latencies during an interval, with the outside CPU load. */
export interface LatencyStats {
  readonly waits: Latencies;
  /** The share of CPU time that programs outside this run used. */
  readonly others: number;
}

/** The result of one step. `polite` holds the baseline client's latencies. */
export interface StepResult {
  readonly kinds: readonly { readonly name: KindName; readonly answer: HostileAnswer }[];
  readonly polite: LatencyStats;
  /** Requests of the baseline client that failed after all retries. */
  readonly troubles: readonly string[];
  /** The liveness probes during the step. */
  readonly health: Health;
  /** The leader and its term after the step; null if no server knew a leader. */
  readonly reign: CurrentLeader | null;
}

export interface ServerResult {
  readonly id: string;
  /** How the process exited; null if it still runs. */
  readonly ended: string | null;
  readonly ready: boolean;
  /**
   * The resource usage while the baseline client ran alone (`before`), and after the final cool-down (`after`). Null on
   * a system without `/proc`.
   */
  readonly before: ResourceUsage | null;
  readonly after: ResourceUsage | null;
  readonly log: LogFindings;
}

/** All that was measured. */
export interface HostileResults {
  readonly seed: number;
  readonly alone: LatencyStats;
  readonly reign: CurrentLeader;
  readonly steps: readonly StepResult[];
  /** The baseline client's latencies over all steps. */
  readonly beside: LatencyStats;
  readonly servers: readonly ServerResult[];
  readonly written: number;
  /** The errors from reading back the written keys at the end. */
  readonly lost: readonly string[];
  /** Whether all servers have the same applied index and state hash. */
  readonly equal: boolean;
  readonly interrupted: boolean;
}
