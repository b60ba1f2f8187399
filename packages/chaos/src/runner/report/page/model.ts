import { lowerBound } from '@seaworthy/porcupine/page';
import type { CheckReport, ClockSample } from '../../verdict/results.ts';
import type { CheckerViolation } from '../../checkers/checker.ts';
import type { FaultStep } from '../../history/event.ts';
import { type FaultWindow, type FunctionName, type Outcome, outcomes, type ReportData } from '../data.ts';
import { indicesOf } from '../story-operations.ts';
import { type ClockLine, clockLines } from './clock-lines.ts';
import { type Absence, absencesOf, everyNode } from './presence.ts';

type OperationValue = ReportData['operations']['value'][number];

/** One operation as an object; created only for the few that are displayed in detail. */
export interface Operation {
  readonly number: number;
  readonly process: number;
  readonly f: FunctionName;
  readonly key: string;
  readonly outcome: Outcome;
  readonly start: number;
  readonly end: number;
  /** Whether anything completed it at all. */
  readonly completed: boolean;
  readonly node: string | undefined;
  readonly error: string | undefined;
  readonly revision: number | undefined;
  readonly index: number;
  readonly value: OperationValue;
  readonly result: OperationValue;
  readonly current: OperationValue | undefined;
  /** The workload's own description of the operation. */
  readonly text?: string | undefined;
}

/** Columns as typed arrays, and what the whole page needs to know about the run. */
export interface Model {
  readonly data: ReportData;
  readonly count: number;
  readonly start: Float64Array;
  readonly end: Float64Array;
  readonly process: Int32Array;
  readonly f: Uint16Array;
  readonly key: Int32Array;
  readonly outcome: Uint8Array;
  readonly index: Float64Array;
  /** 1 for the operations of the workload, and 0 for the runner's own reads. */
  readonly isOfWorkload: Uint8Array;
  /** The faults that were not skipped, in order of their start. */
  readonly faults: readonly FaultWindow[];
  /** The steps of all sequences, in order of time. */
  readonly steps: readonly (FaultStep & { readonly fault: FaultWindow })[];
  readonly nodes: readonly { readonly name: string; readonly absences: readonly Absence[] }[];
  /** In the order of the nodes. */
  readonly clocks: readonly ClockLine[];
  readonly clockSamples: readonly ClockSample[];
  readonly duration: number;
  readonly hasLeader: boolean;
  /** Whether the runner has inferred the leaders from the messages of the nodes. */
  readonly hasGuessedLeader: boolean;
  /** Whether the system reports meaningful terms for its leaders. */
  readonly hasTerms: boolean;
}

/** Positions in {@link outcomes}. */
export const ok = 0;
export const fail = 1;
export const info = 2;

export function makeModel(data: ReportData): Model {
  const columns = data.operations;
  const { count } = columns;
  const start = new Float64Array(count);
  const end = new Float64Array(count);
  const index = new Float64Array(count);
  let time = 0;
  let position = 0;
  for (let i = 0; i < count; i++) {
    time += columns.startDelta[i]!;
    position += columns.indexDelta[i]!;
    const lasted = columns.duration[i]!;
    start[i] = time;
    index[i] = position;
    end[i] = lasted < 0 ? data.duration : time + lasted;
  }
  const faults = data.results.faults.windows
    .filter((window) => window.status !== 'skipped')
    .toSorted((a, b) => a.from - b.from);
  const isOfWorkload = new Uint8Array(count).fill(1);
  for (const number of columns.byRunner) isOfWorkload[number] = 0;
  const { experiment } = data;
  const nodes = everyNode(experiment).map((name) => ({
    name,
    absences: absencesOf(name, experiment, faults, data.duration),
  }));
  const clocks = clockLines(everyNode(experiment), data.results.clocks, faults, data.stops);
  return {
    data,
    count,
    start,
    end,
    index,
    isOfWorkload,
    process: Int32Array.from(columns.process),
    f: Uint16Array.from(columns.f),
    key: Int32Array.from(columns.key),
    outcome: Uint8Array.from(columns.outcome),
    faults,
    steps: faults
      .flatMap((fault) => (fault.steps ?? []).map((step) => ({ ...step, fault })))
      .sort((a, b) => a.time - b.time),
    nodes,
    clocks,
    clockSamples: clocks.flatMap((line) => line.incarnations.flat()),
    duration: Math.max(data.duration, 1),
    hasLeader: experiment.hasLeader !== false,
    hasGuessedLeader: data.results.reigns.some(({ isGuess }) => isGuess),
    hasTerms: experiment.hasLeader !== false && (experiment.hasRaftLogs !== false || data.results.terms > 1),
  };
}

export function operationAt(model: Model, number: number): Operation {
  const columns = model.data.operations;
  const name = (list: readonly string[], position: number): string | undefined =>
    position < 0 ? undefined : list[position];
  const revision = columns.revision[number]!;
  return {
    number,
    process: model.process[number]!,
    f: columns.functions[model.f[number]!]!,
    key: columns.keys[model.key[number]!]!,
    outcome: outcomes[model.outcome[number]!]!,
    start: model.start[number]!,
    end: model.end[number]!,
    completed: columns.duration[number]! >= 0,
    node: name(columns.nodes, columns.node[number]!),
    error: name(columns.errors, columns.error[number]!),
    revision: revision < 0 ? undefined : revision,
    index: model.index[number]!,
    value: columns.value[number]!,
    result: columns.result[number]!,
    current: columns.current[number],
    text: columns.text?.[number],
  };
}

/**
 * The numbers of the operations whose invocations have these history indexes, in chronological order. Indexes that are
 * not in the history are ignored.
 */
export function operationsByIndex(model: Model, indices: readonly number[]): number[] {
  return indices
    .map((index) => {
      const number = lowerBound(model.count, index, (i) => model.index[i]!);
      return model.index[number] === index ? number : -1;
    })
    .filter((number) => number >= 0)
    .toSorted((a, b) => a - b);
}

/** Faults whose window touches this span. */
export function faultsDuring(model: Model, from: number, to: number): readonly FaultWindow[] {
  return model.faults.filter((fault) => fault.from <= to && (fault.to ?? model.duration) >= from);
}

/** A violation that a check of the history found. */
export interface Anomaly extends CheckerViolation {
  readonly operations: readonly number[];
  readonly check: CheckReport;
}

/**
 * The operations that determine the time of an anomaly. If the anomaly has a cycle, operations outside the cycle, such
 * as a final read, are not included.
 */
export function coreOf(model: Model, { operations, cycle = [] }: Anomaly): number[] {
  return operationsByIndex(model, cycle.length === 0 ? operations : cycle.map(({ from }) => from));
}

/** The anomalies that the checked isolation level allows. */
export function allowedOf({ data }: Model): Anomaly[] {
  return data.checks.flatMap((check) =>
    (check.allowed ?? []).map((one) => ({ ...one, operations: one.operations ?? [], check })),
  );
}

export function anomaliesOf({ data }: Model): Anomaly[] {
  return data.checks.flatMap((check) =>
    check.violations.map((one) => ({ ...one, operations: indicesOf(one), check })),
  );
}
