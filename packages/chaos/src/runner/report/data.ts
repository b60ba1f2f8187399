import type { CheckReport, ExperimentRecord, Results } from '../verdict/results.ts';
import type { FaultRecord, NoteRecord, OperationEvent, Value } from '../history/event.ts';

/** What the page is given: plain JSON, embedded in it. Times are nanoseconds since the start of the run. */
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
  /** From 0 to the last thing that was seen. */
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
  /** The history index of the operation that they surround, or what happened after them. */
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
  /** By outcome and bin. */
  readonly completions: readonly (readonly number[])[];
  /** Of the `ok` operations of each function, by bin; null for an empty bin. */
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

/** What the report holds of a log. */
export interface LogExcerpt {
  readonly node: string;
  /** The size of the whole log. */
  readonly bytes: number;
  readonly lines: readonly LogLine[];
}

/** A line of a log, or a part that is left out. The times of a log without stamps are null. */
export type LogLine = readonly [
  time: number | null,
  content: string | { readonly bytes: number; readonly until: number | null },
];

/** The first violation of a run, in the order of time. */
export interface Story {
  readonly sentence: string;
  /** The range of time on which the report opens. It ends where the violation shows. */
  readonly from: number;
  readonly to: number;
  readonly events: readonly StoryEvent[];
  /** The key and the values of the violation. */
  readonly words: readonly string[];
  readonly key?: string | undefined;
  /** How the faults relate in time to the write of the violation, if none was in force then. */
  readonly remark?: string;
}

export interface StoryEvent {
  readonly time: number;
  readonly kind: 'operation' | 'fault' | 'step' | 'heal' | 'leader' | 'crash' | 'exit' | 'finding' | 'log';
  /** Of an operation: a remark, or empty. */
  readonly text: string;
  /** Of an operation: the history index of its invocation. */
  readonly index?: number;
  /** Of a fault whose injection took long. */
  readonly inForceFrom?: number;
  /** Set if this event is part of the violation itself, and not only of its context. */
  readonly isEvidence: boolean;
}

export type FunctionName = OperationEvent['f'];
export type Outcome = 'ok' | 'fail' | 'info';

/** The order of outcomes in {@link OperationColumns.outcome}, by increasing severity. */
export const outcomes: readonly Outcome[] = ['ok', 'fail', 'info'];

/**
 * All operations, one column per field, in the order of their invocations: a tenth of the size of one object each, and
 * drawn from without touching objects. Names are numbers that point into the lists beside them; -1 is "none".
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
  /** Nanoseconds from invocation to completion; -1 where nothing ever completed it. */
  readonly duration: readonly number[];
  readonly node: readonly number[];
  readonly error: readonly number[];
  readonly revision: readonly number[];
  /** History index of the invocation, less that of the previous operation's. */
  readonly indexDelta: readonly number[];
  readonly value: readonly OperationEvent['value'][];
  /** The results of `ok` operations; null for all others. */
  readonly result: readonly OperationEvent['value'][];
  /** With a refused `cas`: what was there instead, by operation number. */
  readonly current: Readonly<Record<number, Value>>;
  /** The workload's own words for each operation, if it has any. */
  readonly text?: readonly string[];
}

export type FaultWindow = FaultRecord & {
  readonly from: number;
  readonly to: number | null;
  /** Set once `from` has been moved to the start of the injection: the time that the history records. */
  readonly inForceFrom?: number;
};
