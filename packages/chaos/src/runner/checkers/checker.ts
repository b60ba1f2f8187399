// The interface of all checkers, built in or not. A `Checker` starts one `Check` for each history. The `Check` receives
// the events in order, either during the run or from a stored run, and returns its result at the end.
import type { AnomalyType, Dependency, IsolationLevel, IsolationResult } from '@seaworthy/porcupine';

import type { CompletedOperation } from '../history/completed-operation.ts';
import type { HistoryEvent } from '../history/event.ts';

/** Something that the system must not have done. */
export interface CheckerViolation {
  /** A human-readable sentence that describes the violation. */
  readonly sentence: string;
  /** The history indices of the invocations that show it. */
  readonly operations?: readonly number[];
  readonly key?: string;
  /**
   * The operation, among `operations`, whose time is reported as the time of the violation, such as a write that was
   * lost. Default: the last operation.
   */
  readonly at?: number;
  /** @internal When a violation that names no operations began and ended, in nanoseconds since the start of the run. */
  readonly period?: { readonly from: number; readonly to: number };
  /** Set if no smaller set of `operations` shows it. */
  readonly minimal?: boolean;
  /** For an anomaly of transactions: Elle's name for its kind, and its common name, such as `write skew`. */
  readonly type?: AnomalyType;
  readonly name?: string;
  /** The weakest isolation levels that forbid it. */
  readonly violates?: readonly IsolationLevel[];
  /** Its edges, if it is a cycle. `from` and `to` are among `operations`. */
  readonly cycle?: readonly Dependency[];
}

/** What a history of transactions tells about all isolation levels. */
export interface IsolationFindings extends Pick<
  IsolationResult,
  'proved' | 'levels' | 'violated' | 'holds' | 'mistakes'
> {
  /** The level that the verdict is about. */
  readonly level: IsolationLevel;
}

export interface CheckerResult {
  readonly verdict: 'valid' | 'invalid' | 'unknown';
  /** The first few violations. `counts` has the total numbers. */
  readonly violations: readonly CheckerViolation[];
  /** Why the verdict is `unknown`. */
  readonly reason?: string;
  /** Figures for the summary, such as `{ acknowledged: 1200, lost: 3 }`. */
  readonly counts?: Readonly<Record<string, number>>;
  /** Anomalies that the isolation level allows: one example of each kind. */
  readonly allowed?: readonly CheckerViolation[];
  readonly isolation?: IsolationFindings;
  /** For a set, by quantile: the milliseconds from an element's acknowledgement to the last read that lacked it. */
  readonly stableLatencies?: Readonly<Record<string, number>>;
}

/** A violation as a test's checker may report it: a sentence, alone or with the operations that show it. */
export type ReportedViolation =
  | string
  | (Omit<CheckerViolation, 'operations'> & {
      readonly operations?: readonly (Pick<CompletedOperation, 'index'> | number)[];
    });

/** A result as a test's checker may report it. */
export interface ReportedResult extends Omit<CheckerResult, 'violations'> {
  readonly violations?: readonly ReportedViolation[];
}

/** The check of one history. It receives the events in order, either during the run or from a stored run. */
export interface Check<Result = CheckerResult> {
  observe(event: HistoryEvent): void;
  /** Whether the events so far prove a violation, whatever follows. */
  isViolated?(): boolean;
  finish(): Result | Promise<Result>;
}

/** Judges histories. */
export interface Checker<Result = CheckerResult> {
  readonly name: string;
  /** The name of the model, if it checks linearizability. */
  readonly model?: string;
  /** `timeLimitMs`: how long `finish` may search before it answers `unknown`. */
  start(options?: { readonly timeLimitMs?: number }): Check<Result>;
}
