import type { CheckerResult } from '../checkers/checker.ts';
import type { Application } from '../history/application.ts';
import type { Assumption } from '../history/assumption.ts';
import type { FaultRecord } from '../history/event.ts';
import type { Json } from '../history/operation.ts';
import type { Reason, ReasonCode } from '../history/reason.ts';
import type { FinalState, Rule } from '../history/run-notes.ts';
import type { Counts, LeaderTerm } from '../view/run-view.ts';
import type { VersionPeriod } from '../view/versions.ts';
import type { KeysResults } from './keys-results.ts';

export type { Counts, FinalState, LeaderTerm };

export type Verdict = 'valid' | 'invalid' | 'unknown';

/** A group of operations of the history that cannot be ordered. */
export interface Anomaly {
  readonly key: string;
  /** One sentence a person can read. */
  readonly sentence: string;
  /** The history indexes of the invocations in the smallest set of operations that cannot be ordered. */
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

/** How a node's clocks differed, as measured during the run. */
export interface ClockSample {
  readonly node: string;
  readonly time: number;
  readonly wallOffsetMs: number;
  readonly monotonicOffsetMs: number;
}

/** What one checker found. */
export interface CheckReport extends CheckerResult {
  readonly name: string;
  /** The name of the model, if it checks linearizability. */
  readonly model?: string;
  /** The time spent in the checker. */
  readonly milliseconds?: number;
}

/** The memory of the runner's process while the nodes ran. */
export interface MemoryUse {
  readonly peakRssBytes: number;
  readonly samples: readonly {
    readonly time: number;
    readonly rssBytes: number;
    readonly heapBytes: number;
  }[];
}

/** An exit or restart of a node that the runner did not cause. */
export interface Crash {
  readonly node: string;
  readonly description: string;
  /** Nanoseconds since the start of the run. */
  readonly time: number;
  /** Set if the crash came before the first operation and the first fault. Such a crash violates no rule. */
  readonly isAtStart: boolean;
  /** The error that the node logged, with its location, or else its last lines. */
  readonly log: readonly string[];
}

/** What a run exercised and what it did not, each in a few words. */
export interface Exposure {
  readonly exercised: readonly string[];
  readonly notExercised: readonly string[];
  /** Set if the run had a time limit, and did not meet all of its goals. */
  readonly goals?: { readonly met: number; readonly all: number };
}

export interface Survival {
  /** The class, such as `partitions`. */
  readonly name: string;
  readonly faults: number;
  /**
   * `violated` if this class is the only suspect for a violation. `safe` if the data was checked and found intact, and
   * `undecided` otherwise.
   */
  readonly data: 'safe' | 'violated' | 'undecided';
  /** The operations that began during these faults, and how many of them succeeded. */
  readonly operations: number;
  readonly ok: number;
}

/** The contents of `results.json`. Times are nanoseconds since the start of the run unless said otherwise. */
export interface Results {
  readonly verdict: Verdict;
  /** Why, in plain words; one line each. */
  readonly reasons: readonly string[];
  /** The same reasons, each with its code. */
  readonly causes?: readonly Reason[];
  /** The questions that the run raised, and that its test does not answer. */
  readonly assumptions?: readonly Assumption[];
  /** Remarks that are shown with the verdict but do not change it, such as a long outage. */
  readonly remarks?: readonly string[];
  /** How the system fared under each class of fault that took effect. */
  readonly survival?: readonly Survival[];
  /**
   * The results of the workload's checkers. A run of Seaworthy also has the checks `invariants` and `ordered keys`, which
   * come last.
   */
  readonly checks: readonly CheckReport[];
  /**
   * The results of the rules that apply to every workload. This field and the next three are missing if the history does not
   * describe its run.
   */
  readonly rules?: readonly CheckReport[];
  /** The rules that the test switched off. */
  readonly waived?: readonly Rule[];
  readonly crashes?: readonly Crash[];
  /** The exits that violate no rule: exits of services that are not nodes, and exits that a fault explains. */
  readonly exits?: readonly Crash[];
  readonly exposure?: Exposure;
  /** Set if the system names two versions: which of them each node ran, and when. */
  readonly versions?: readonly VersionPeriod[];
  /** Set for an application: its services, and what each needs. */
  readonly application?: Application;
  /**
   * Set if the runner relayed the messages. `all` counts all messages, and `servers` counts the messages that were
   * neither from nor to a client. `operations` counts the invoked operations, including the runner's own reads.
   */
  readonly messages?: { readonly all: number; readonly servers: number; readonly operations: number };
  /** When the first violation happened, in seconds since the start; missing if no violation has a time. */
  readonly firstViolationSeconds?: number;
  /** The ids of the faults that the sentence of the first violation names. */
  readonly faultsBeforeViolation?: readonly string[];
  readonly memory?: MemoryUse;
  /**
   * The first of `checks` that has a model. If no check has a model, the model is `none`, the verdict is `valid`, and
   * there are no operations.
   */
  readonly linearizability: {
    readonly verdict: Verdict;
    readonly model: string;
    readonly operations: number;
    readonly anomalies: readonly Anomaly[];
    readonly reason?: string;
    readonly milliseconds: number;
  };
  /**
   * The details of the check `invariants`, which reads the nodes' logs and final states. Without a violation or a logged
   * Raft event, the verdict is `unknown`. That does not affect the run's verdict if the system logs no such events.
   */
  readonly invariants: { readonly verdict: Verdict; readonly violations: readonly InvariantViolation[] };
  /** The details of the check `ordered keys`: transactions, watches, leases and locks. Missing if the run had none. */
  readonly keys?: KeysResults;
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
  /** For each fault, the time from its end until the system accepted a write that was invoked after that end. */
  readonly recoveries: readonly {
    readonly faultId: string;
    readonly kind: string;
    readonly milliseconds: number | null;
  }[];
  readonly clocks: readonly ClockSample[];
}

/** The contents of `experiment.json`: everything that is needed to run the experiment again. */
export interface ExperimentRecord {
  readonly name: string;
  readonly system: string;
  readonly environment: string;
  readonly environmentDescription: string;
  readonly nodes: readonly string[];
  readonly workload: string;
  /** The model of the workloads `kv` and `register`. For other workloads it is `kv`, and means nothing. */
  readonly model: 'kv' | 'register';
  /** The options of a built-in workload. */
  readonly workloadOptions?: Readonly<Record<string, Json>>;
  /** Set if the test defined the workload, so that it cannot be made again from this record. */
  readonly isOwnWorkload?: boolean;
  /** The default faults that did not fit the system, the environment or the time. */
  readonly leftOut?: readonly {
    readonly kind: string;
    readonly reason: string;
    readonly neverApplies?: boolean;
  }[];
  /** False for a system without a leader. */
  readonly hasLeader?: boolean;
  /** When the run was stopped because a checker had found a violation, in seconds since the start. */
  readonly stoppedAtSeconds?: number;
  readonly memory?: MemoryUse;
  /** The extra workloads that ran beside the main one, such as those of ordered keys. */
  readonly besides?: readonly string[];
  /** The kinds of faults. */
  readonly nemeses: readonly string[];
  /** Set by every run, to say that each kind in `nemeses` must take effect. */
  readonly demandsEveryKind?: boolean;
  readonly seed: number;
  readonly timeLimitSeconds: number;
  readonly concurrency: number;
  readonly ratePerSecond: number;
  /** When the run began, for human readers, in ISO 8601 format with a time zone. */
  readonly startedAt: string;
  readonly version: string;
  /** The timeout of an operation. */
  readonly operationTimeoutMs?: number;
  /** With fewer successful operations the verdict is `unknown`. */
  readonly minOperations?: number;
  /** Whether the nodes log the events of Raft. */
  readonly hasRaftLogs?: boolean;
  /** Set if the run did not check the nodes' logs, so that `analyze` does not either. */
  readonly areLogsUnchecked?: boolean;
  /** Problems of the run itself, which make it inconclusive. */
  readonly troubles?: readonly string[];
  readonly troubleCodes?: readonly ReasonCode[];
  /** What the environment has guessed, and where it deviated from the user's description of the system. */
  readonly caveats?: readonly string[];
  /** @internal The runner's aids, `disk` and `clock`, that the nodes had only because the default faults need them. */
  readonly aids?: readonly string[];
  /** The shell command that runs it again, where that is known. */
  readonly command?: string;
  /** Nodes that were added during the run. */
  readonly laterNodes?: readonly string[];
  /** The final state; missing if the system cannot report it. */
  readonly ending?: FinalState;
}
