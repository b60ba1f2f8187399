import type { FaultRecord } from '../history/event.ts';
import type { KeysResults } from './revisions/check-keys.ts';

export type Verdict = 'valid' | 'invalid' | 'unknown';

/** A group of operations of the history that cannot be ordered. */
export interface Anomaly {
  readonly key: string;
  /** One sentence a person can read. */
  readonly sentence: string;
  /** History indices of the invocations of the smallest set of operations that cannot be ordered. */
  readonly operations: readonly number[];
  readonly minimal: boolean;
}

/** A broken invariant of Raft, seen in the nodes' own logs. */
export interface InvariantViolation {
  readonly invariant: string;
  readonly sentence: string;
  readonly nodes: readonly string[];
  readonly term?: number;
  /** Nanoseconds since the start of the run, where known. */
  readonly time?: number;
}

export interface Counts {
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
}

/** A leader's reign, as the nodes told it. */
export interface LeaderTerm {
  readonly node: string;
  readonly term: number;
  /** Nanoseconds since the start of the run. */
  readonly from: number;
  readonly to: number;
}

/** How a node's clocks differed, as measured during the run. */
export interface ClockSample {
  readonly node: string;
  readonly time: number;
  readonly wallOffsetMs: number;
  readonly monotonicOffsetMs: number;
}

/** The contents of `results.json`. Times are nanoseconds since the start of the run unless said otherwise. */
export interface Results {
  readonly verdict: Verdict;
  /** Why, in plain words; one line each. */
  readonly reasons: readonly string[];
  readonly linearizability: {
    readonly verdict: Verdict;
    readonly model: string;
    readonly operations: number;
    readonly anomalies: readonly Anomaly[];
    readonly reason?: string;
    readonly milliseconds: number;
  };
  /** Of transactions, watches, leases and locks; missing where there were none. */
  readonly keys?: KeysResults;
  readonly invariants: { readonly verdict: Verdict; readonly violations: readonly InvariantViolation[] };
  readonly operations: Counts & { readonly byFunction: Readonly<Record<string, Counts>> };
  readonly elections: number;
  readonly terms: number;
  readonly reigns: readonly LeaderTerm[];
  readonly faults: {
    readonly installed: number;
    readonly skipped: number;
    readonly indeterminate: number;
    /** Each fault with its window; `to` is null if it was never healed. */
    readonly windows: readonly (FaultRecord & { readonly from: number; readonly to: number | null })[];
  };
  /** From each heal to the first operation that succeeded and was invoked after it. */
  readonly recoveries: readonly {
    readonly faultId: string;
    readonly kind: string;
    readonly milliseconds: number | null;
  }[];
  readonly clocks: readonly ClockSample[];
}

/** How a run left the cluster. */
export interface FinalState {
  /** What each node held in the end. `hash` is the same for all that have applied the same. */
  readonly states: readonly {
    readonly node: string;
    /** As whom its cluster knows it. */
    readonly member: string;
    readonly applied: number;
    readonly hash: string;
  }[];
  /** What it lacked to be one whole cluster, in words. */
  readonly missing: readonly string[];
}

/** The contents of `experiment.json`: everything that is needed to run it again. */
export interface ExperimentRecord {
  readonly name: string;
  readonly system: string;
  readonly environment: string;
  readonly environmentDescription: string;
  readonly nodes: readonly string[];
  readonly workload: string;
  readonly model: 'kv' | 'register';
  /** Workloads of ordered keys that ran beside it. */
  readonly besides?: readonly string[];
  /** The kinds of faults. */
  readonly nemeses: readonly string[];
  /** Set if each of `nemeses` must take effect. Older releases stored what they planned there, whether it was asked for or not. */
  readonly demandsEveryKind?: boolean;
  readonly seed: number;
  readonly timeLimitSeconds: number;
  readonly concurrency: number;
  readonly ratePerSecond: number;
  /** When the run began: ISO 8601 with zone, for people. */
  readonly startedAt: string;
  readonly version: string;
  /** An operation without an answer is given up after so long. */
  readonly operationTimeoutMs?: number;
  /** With fewer successful operations the run proves nothing. */
  readonly minOperations?: number;
  /** Whether the nodes log the events of Raft. */
  readonly hasRaftLogs?: boolean;
  /** Why the run did not go as it should have, if so. */
  readonly troubles?: readonly string[];
  /** The shell command that runs it again, where that is known. */
  readonly command?: string;
  /** Nodes that came while it ran. */
  readonly laterNodes?: readonly string[];
  /** Missing where the system could not tell. */
  readonly ending?: FinalState;
}
