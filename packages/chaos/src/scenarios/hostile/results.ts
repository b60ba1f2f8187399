import type { Health } from './health-probe.ts';
import type { HostileAnswer } from './job.ts';
import type { KindName } from './kinds/index.ts';
import type { ResourceUsage, LogFindings, CurrentLeader } from './server-probes.ts';

/** How long the polite client waited for its answers, in milliseconds. */
export interface Latencies {
  readonly requests: number;
  readonly medianMs: number;
  readonly p99Ms: number;
  readonly longestMs: number;
}

/** How the polite client fared for a while. */
export interface LatencyStats {
  readonly waits: Latencies;
  /** Which part of the processors' time went to processes that have nothing to do with this run. */
  readonly others: number;
}

/** What happened while some kinds were there. */
export interface StepResult {
  readonly kinds: readonly { readonly name: KindName; readonly answer: HostileAnswer }[];
  readonly polite: LatencyStats;
  /** Requests of the polite client that failed for good. */
  readonly troubles: readonly string[];
  /** How often a server did not say within a second that it lives. */
  readonly health: Health;
  /** Who led when it was over; null if nobody could tell. */
  readonly reign: CurrentLeader | null;
}

export interface ServerResult {
  readonly id: string;
  /** With which code it ended; null if it did not. */
  readonly ended: string | null;
  readonly ready: boolean;
  /** While the polite client was alone, and after a rest in the end; null where the system does not tell. */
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
  /** The polite client, over all steps. */
  readonly beside: LatencyStats;
  readonly servers: readonly ServerResult[];
  readonly written: number;
  /** What of that is not there in the end. */
  readonly lost: readonly string[];
  /** Whether all servers have applied the same and hold the same. */
  readonly equal: boolean;
  readonly interrupted: boolean;
}
