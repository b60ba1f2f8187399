import type { CheckReport, ExperimentRecord, Results } from '../verdict/results.ts';
import type { FaultRecord, NoteRecord, OperationEvent, Value } from '../history/event.ts';

/**
 * The data of the report page, which is embedded in the page as plain JSON. Times are nanoseconds since the start of
 * the run.
 */
export interface ReportData {
  readonly experiment: ExperimentRecord;
  readonly results: Results;
  /** All checks of the run. */
  readonly checks: readonly CheckReport[];
  readonly operations: OperationColumns;
  /** Set if `operations` is only an excerpt. */
  readonly overview?: Overview;
  readonly notes: readonly (NoteRecord & { readonly time: number })[];
  /** When a node was stopped, or crashed. */
  readonly stops: readonly { readonly node: string; readonly time: number }[];
  /** The time from the start of the run to the last recorded event. */
  readonly duration: number;
  /** The shell command that runs this experiment again; null if it is not known. */
  readonly command: string | null;
  readonly logs: readonly NodeLog[];
  readonly logExcerpts: readonly LogExcerpt[];
  readonly story?: Story;
  /** Events of the history that the report could not place. */
  readonly unplaced: number;
  readonly messages?: readonly MessageExcerpt[];
}

/** Messages from and to a node, in the order in which they were sent. */
export interface MessageExcerpt {
  readonly node: string;
  /**
   * The history index of the operation that the messages surround, or a description of the event that followed them.
   */
  readonly subject: number | string;
  /** The time of the subject. */
  readonly from: number;
  readonly to: number;
  readonly messages: readonly {
    readonly sent: number;
    /** Null if the message was lost. */
    readonly arrived: number | null;
    readonly from: string;
    readonly to: string;
    readonly text: string;
    /** The part of the text that has a value of the violation. */
    readonly carries?: string;
  }[];
}

/** The rate and latency of a whole run, in bins of equal width. Latencies are nanoseconds, within 5 %. */
export interface Overview {
  readonly widthSeconds: number;
  /** The number of completed operations, indexed by outcome and then by bin. */
  readonly completions: readonly (readonly number[])[];
  /** The latencies of the `ok` operations of each function, by bin. An empty bin has null. */
  readonly latencies: readonly {
    readonly f: string;
    readonly p50: readonly (number | null)[];
    readonly p99: readonly (number | null)[];
    readonly whole: readonly [p50: number | null, p99: number | null, max: number];
  }[];
}

/** Where a node's log file lies, relative to the report. */
export interface NodeLog {
  readonly node: string;
  readonly path: string;
}

/** The part of a log that the report contains. */
export interface LogExcerpt {
  readonly node: string;
  /** The size of the whole log. */
  readonly bytes: number;
  readonly lines: readonly LogLine[];
}

/** A line of a log, or a marker for an omitted part. The times are null if the log has no timestamps. */
export type LogLine = readonly [
  time: number | null,
  content: string | { readonly bytes: number; readonly until: number | null },
];

/** The events of a run's first violation, in chronological order. */
export interface Story {
  readonly sentence: string;
  /**
   * The time range that the report shows when it opens. The range ends at the moment when the violation becomes
   * visible.
   */
  readonly from: number;
  readonly to: number;
  readonly events: readonly StoryEvent[];
  /** The key and the values of the violation. */
  readonly words: readonly string[];
  readonly key?: string | undefined;
  /**
   * Set if no fault was active during the write that the violation concerns. It says whether the faults came before or
   * after that write.
   */
  readonly remark?: string;
}

export interface StoryEvent {
  readonly time: number;
  readonly kind: 'operation' | 'fault' | 'step' | 'heal' | 'leader' | 'crash' | 'exit' | 'finding' | 'log';
  /** The text of the event. For an operation, it is a remark or empty. */
  readonly text: string;
  /** For an operation: the history index of its invocation. */
  readonly index?: number;
  /** For a fault whose injection took a long time: when the fault took effect. */
  readonly inForceFrom?: number;
  /** Set if this event is part of the violation itself, and not only of its context. */
  readonly isEvidence: boolean;
}

export type FunctionName = OperationEvent['f'];
export type Outcome = 'ok' | 'fail' | 'info';

/** The order of outcomes in {@link OperationColumns.outcome}, by increasing severity. */
export const outcomes: readonly Outcome[] = ['ok', 'fail', 'info'];

/**
 * All operations in the order of their invocations, stored as one column per field. This takes a tenth of the space of
 * one object per operation, and the page can draw directly from the columns. A name is stored as an index into the
 * corresponding list of names, and -1 means "none".
 */
export interface OperationColumns {
  readonly count: number;
  readonly functions: readonly FunctionName[];
  readonly keys: readonly string[];
  readonly nodes: readonly string[];
  readonly errors: readonly string[];
  readonly process: readonly number[];
  readonly f: readonly number[];
  readonly key: readonly number[];
  readonly outcome: readonly number[];
  /** Nanoseconds since the previous operation's invocation. */
  readonly startDelta: readonly number[];
  /** Nanoseconds from invocation to completion, or -1 if the operation never completed. */
  readonly duration: readonly number[];
  readonly node: readonly number[];
  readonly error: readonly number[];
  readonly revision: readonly number[];
  /** The history index of the invocation, minus the index of the previous invocation. */
  readonly indexDelta: readonly number[];
  readonly value: readonly OperationEvent['value'][];
  /** The results of `ok` operations; null for all others. */
  readonly result: readonly OperationEvent['value'][];
  /** For each refused `cas`, the value that the key actually had, keyed by operation number. */
  readonly current: Readonly<Record<number, Value>>;
  /** The numbers of the runner's own reads, which are drawn in the timeline but belong to no figure. */
  readonly byRunner: readonly number[];
  /** The workload's own words for each operation, if it has any. */
  readonly text?: readonly string[];
}

export type FaultWindow = FaultRecord & {
  readonly from: number;
  readonly to: number | null;
  /**
   * The time at which the fault took effect, as the history records it. Set once `from` has been moved back to the
   * start of the injection.
   */
  readonly inForceFrom?: number;
};
