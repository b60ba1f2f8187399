// The events of a history, as `history.jsonl` stores them. A client process records an `invoke`, and later an `ok`, a
// `fail` or an `info` for the same operation. The nemesis records faults and notes between them. The order of the
// indices is the order in which the runner saw the events.
import type { Application } from './application.ts';
import type { Effect, Reach } from './effects.ts';
import type { KeysAnswer, KeysRequest } from './keys.ts';
import type { Json } from './operation.ts';
import type { Phase, RunEnd, RunStart } from './run-notes.ts';

/** A value of a register or a key; null where the key is absent. */
export type Value = string | number | null;

/**
 * Jepsen's event types: `fail` means that the operation certainly did not happen, `info` that it is
 * indeterminate.
 */
export type EventType = 'invoke' | 'ok' | 'fail' | 'info';

/** Operations on one key. The history of each key is judged separately. */
export type KeyFunction = 'read' | 'get' | 'write' | 'put' | 'append' | 'delete' | 'cas';

/** Operations on many keys, which are judged together by their revisions. */
export type KeysFunction = (typeof KEYS_FUNCTIONS)[number];
export const KEYS_FUNCTIONS = ['txn', 'range', 'move', 'watch', 'lease', 'renew', 'lock', 'unlock'] as const;

/** One line of `history.jsonl`: what a client process did, or what the nemesis did. */
export interface OperationEvent {
  /** From 0, without gaps, in the order of observation. */
  readonly index: number;
  /** Nanoseconds on the recorder's monotonic clock since the start of the run. */
  readonly time: number;
  readonly process: number;
  readonly type: EventType;
  /** A {@link KeyFunction} or {@link KeysFunction}, unless `workload` is set. */
  readonly f: string;
  /** Empty if the operation has no key. */
  readonly key: string;
  /** `cas`: [expected, new] when invoked, whether it matched when `ok`. Reads: the value when `ok`. */
  readonly value: Json;
  /** The name of the workload that defines `f` and `value`; missing for `kv`, `register` and ordered keys. */
  readonly workload?: string;
  /** Set on the transactions that run beside the main workload. */
  readonly beside?: boolean;
  /** Set on the final operations, which follow the repair of all faults. */
  readonly final?: boolean;
  /**
   * Set on the reads by which the runner compares the nodes before a final read. Nodes may still differ in an `early`
   * comparison, which is then repeated. A `recheck` looks for lost data instead, either between two faults or after the
   * last reads of a generator.
   */
  readonly comparison?: 'early' | 'last' | 'recheck';
  /** The node that was asked, or that answered. */
  readonly node?: string;
  readonly revision?: number;
  /**
   * For a transaction: its position in the commit order that the database reports. It is a string if the number exceeds
   * 2^53.
   */
  readonly commit?: number | string;
  /** With a refused `cas`: the value that was there instead. */
  readonly current?: Value;
  readonly error?: string;
  /** The request of a {@link KeysFunction}. */
  readonly request?: KeysRequest;
  /** The result of `request`. */
  readonly answer?: KeysAnswer;
  /** @internal For a request that asked for a compacted revision: the first revision that is still available. */
  readonly since?: number;
}

/** One line of `history.jsonl` about a fault. */
export interface NemesisEvent {
  readonly index: number;
  readonly time: number;
  readonly process: 'nemesis';
  readonly type: 'info';
  /** `start` and `stop` of a fault; `note` for anything else that belongs on the time axis, such as a new leader. */
  readonly f: 'start' | 'stop' | 'note';
  readonly value: FaultRecord | NoteRecord;
}

export type HistoryEvent = OperationEvent | NemesisEvent;

/** Whether an event is about ordered keys, which have their own file and checker. */
export function isOfKeys(event: HistoryEvent): boolean {
  if (event.process === 'nemesis' || event.workload !== undefined) return false;
  return KEYS_FUNCTIONS.some((name) => name === event.f);
}

/**
 * Whether an event belongs to a workload in `extraWorkloads`, or to ordered keys. Such events are kept out of
 * `history.jsonl` and out of the main check.
 */
export function isCheckedApart(event: HistoryEvent): boolean {
  return event.process !== 'nemesis' && (event.beside === true || isOfKeys(event));
}

/** What was done to the cluster, and whether it was seen to work. */
export interface FaultRecord {
  /** Unique within a run; the `stop` of a fault carries the id of its `start`. */
  readonly id: string;
  /** Such as `partition-leader`, `kill`, `clock-jump`. */
  readonly kind: string;
  /** The effects of the fault. By default they are inferred from its kind. */
  readonly effects?: readonly Effect[];
  readonly reach?: Reach;
  readonly nodes: readonly string[];
  /** A human-readable description, such as "n2 separated from all others". */
  readonly description: string;
  /**
   * `installed`: its effect was observed. `skipped`: it was not injected. `indeterminate`: injected, but
   * without evidence of an effect.
   */
  readonly status: 'installed' | 'skipped' | 'indeterminate';
  readonly reason?: string;
  /** What was seen at the system under test, in one sentence: "all 3 processes of n2 were stopped". */
  readonly evidence?: string;
  /** The fault's colour in the report, as `#rrggbb`. Default: the colour of its kind. */
  readonly colour?: string;
  /** What was measured: offsets in milliseconds, blocked links, … */
  readonly measured?: Readonly<Record<string, number | string | boolean>>;
  /** @internal */
  readonly findings?: FaultFindings;
  /** @internal The steps of a fault sequence, which are recorded once the sequence has ended. */
  readonly steps?: readonly FaultStep[];
}

/** A step of a sequence of faults. */
export interface FaultStep {
  /** Nanoseconds since the start of the run. */
  readonly time: number;
  readonly description: string;
}

/** The observations of the built-in faults on which the verdict depends. */
export interface FaultFindings {
  /**
   * `goesPast`: the cut did not stop the nodes' traffic. `noTraffic`: the nodes sent nothing over any link, in which
   * case `goesPast` is set too.
   */
  readonly goesPast?: boolean;
  readonly noTraffic?: boolean;
  /** The intact links fell silent too. */
  readonly allSilent?: boolean;
  /** `bypassed`: a path around the cut was seen. `mayBeBypassed`: such a path cannot be ruled out. */
  readonly bypassed?: boolean;
  readonly mayBeBypassed?: boolean;
  /**
   * For a leader that was cut off. `successor` is the node that replaced it. `keepsRole` is set if it remained the
   * leader as it should, and `leadsAsBefore` if it remained the leader although it should not have.
   */
  readonly successor?: string;
  readonly keepsRole?: boolean;
  readonly leadsAsBefore?: boolean;
  /** The nodes that outlasted the grace period of a graceful stop, with commas between them. */
  readonly killedNodes?: string;
  /** Set if a clock fault moved only the clocks of JavaScript, and the program may read others. It holds the remedy. */
  readonly partialClocks?: string;
  /** For a clock fault: which other nodes have a clock that cannot be set, and why. */
  readonly fixedClocks?: string;
}

/** The nodes of the cluster, and the nodes and links that the runner has currently disabled. */
export interface Topology {
  readonly nodes: readonly string[];
  readonly stopped: readonly string[];
  readonly paused: readonly string[];
  readonly cut: readonly (readonly [from: string, to: string])[];
}

/**
 * @internal Writes that were missing by `until`, and were not seen again. `since` is when their key was first used. Both
 * times are in nanoseconds since the start of the run.
 */
export interface MissingData {
  readonly key: string;
  /** The indices of the writes' invocations. Missing if the reads of the key do not show which writes they lack. */
  readonly writes?: readonly number[];
  readonly since: number;
  readonly until: number;
}

/** The version that a node runs. `index` is its position in the system's `versions`. */
export interface NodeVersion {
  readonly node: string;
  readonly name: string;
  readonly index: 0 | 1;
}

export const NOTE_KINDS = [
  'leader',
  'recovered',
  'phase',
  'crash',
  'exit',
  'protocol',
  'topology',
  'versions',
  'failed-version',
  'services',
  'stall',
  'unseen-work',
  'stale-leader',
  'runner-stall',
  'missing-data',
  'data-intact',
  'assertion',
] as const;

/** Something seen on the time axis: a leader was elected, a node came back. */
export interface NoteRecord {
  /**
   * - `crash`: a node exited or restarted, and the runner had not caused it.
   * - `exit`: an exit that violates no rule.
   * - `data-intact`: before a rollback, the second version returned all the data that was read.
   * - `protocol`: a node printed something that is not a valid message.
   * - `topology`: the runner stopped, paused or started a node, or changed the cut links.
   * - `versions`: the version that each node runs from now on.
   * - `failed-version`: a node did not come up on the version that it was given at `at`.
   * - `services`: the services of an application.
   * - `stall`: a service has not resumed its work after a fault.
   * - `unseen-work`: only in runs of 0.6.0 and earlier, where the runner could not see whether work was resumed.
   * - `stale-leader`: a node took a write as the leader of an older term.
   * - `runner-stall`: the runner itself was stalled from `at` until now.
   * - `missing-data`: the writes that the reads between the faults have lacked.
   * - `assertion`: a node logged a forbidden line, or failed an assertion in its code.
   */
  readonly kind: (typeof NOTE_KINDS)[number];
  readonly node?: string;
  readonly term?: number;
  /** Set for a leader that was inferred from the messages of the nodes, or a stall that was inferred from a checker. */
  readonly isGuess?: boolean;
  readonly description: string;
  /** For a crash: the error that the node logged, with its location, or else the last lines of its log. */
  readonly log?: readonly string[];
  /**
   * When the event happened, in nanoseconds since the start of the run. It is set for a stall, for a guessed leader,
   * for a forbidden line, and for a crash that was noticed late.
   */
  readonly at?: number;
  /** @internal The pattern or the message of an assertion that failed. */
  readonly assertion?: string;
  readonly topology?: Topology;
  readonly versions?: readonly NodeVersion[];
  /** @internal */
  readonly application?: Application;
  /** @internal */
  readonly missing?: readonly MissingData[];
  /** The phase of the run that begins. */
  readonly phase?: Phase;
  /** Set on the note that begins the phase `set-up`. */
  readonly run?: RunStart;
  /**
   * On the note for the phase `quiet`: the nodes that belong to the cluster at that time. For a stall: the nodes that
   * have not resumed their work.
   */
  readonly nodes?: readonly string[];
  /** Set on the note that begins the phase `end`. */
  readonly end?: RunEnd;
}
