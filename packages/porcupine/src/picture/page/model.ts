import { lowerBound, visible } from '../../page/index.ts';
import type { EdgeType } from '../../page/index.ts';
import { outcomes } from '../data.ts';
import type { OrderData, Outcome, PictureData } from '../data.ts';

/**
 * The columns of the data as typed arrays, together with the facts about the history that all parts of the page need.
 */
export interface Model {
  readonly data: PictureData;
  readonly count: number;
  /** All points at which something was called or returned, in order. */
  readonly points: Float64Array;
  /** Positions of calls in {@link Model.points}. */
  readonly call: Int32Array;
  /** Positions of returns in {@link Model.points}, or the length of that array for operations that never returned. */
  readonly return: Int32Array;
  readonly process: Int32Array;
  readonly type: Int32Array;
  readonly partition: Int32Array;
  readonly outcome: Uint8Array;
  /** 1 for each operation that is in the main order of its partition. For transactions, every entry is 1. */
  readonly placed: Uint8Array;
  /** 1 for each operation that could come next in real time, but that the search could not place. */
  readonly blocked: Uint8Array;
  /** The indices of the invalid partitions that have an explanation, in the order of their violations. */
  readonly violations: readonly number[];
  /** The anomalies of a history of transactions. */
  readonly examples: readonly PlacedExample[];
  /** What the page calls an operation. */
  readonly noun: 'operation' | 'transaction';
}

/** A transaction anomaly, with its transactions given as operation numbers. */
interface PlacedExample {
  readonly name: string;
  readonly isForbidden: boolean;
  readonly operations: readonly number[];
  /**
   * The transactions that determine its position on the axis. Those outside the cycle, such as a final read, are left
   * out.
   */
  readonly core: readonly number[];
  /** The `operations` of an edge are its source and its target, if the picture includes them. */
  readonly edges: readonly { readonly type: EdgeType; readonly operations: readonly number[] }[];
}

/** Positions in {@link outcomes}. */
export const ok = 0;
export const fail = 1;
export const info = 2;

export function makeModel(data: PictureData): Model {
  const columns = data.operations;
  const { count } = columns;
  const distinct = new Set<number>(columns.call);
  for (const point of columns.return) if (point !== null) distinct.add(point);
  const points = Float64Array.from(distinct).sort();
  const rank = new Map<number, number>();
  points.forEach((point, i) => rank.set(point, i));
  const placed = new Uint8Array(count).fill(data.transactions === undefined ? 0 : 1);
  const blocked = new Uint8Array(count);
  for (const { orders } of data.partitions) {
    for (const number of orders[0]?.operations ?? []) placed[number] = 1;
    for (const number of orders[0]?.blocked ?? []) blocked[number] = 1;
  }
  const call = Int32Array.from(columns.call, (point) => rank.get(point)!);
  return {
    data,
    count,
    points,
    call,
    return: Int32Array.from(columns.return, (point) => (point === null ? points.length : rank.get(point)!)),
    process: Int32Array.from(columns.process),
    type: Int32Array.from(columns.type),
    partition: Int32Array.from(columns.partition),
    outcome: Uint8Array.from(columns.outcome),
    placed,
    blocked,
    violations: sortViolations(data),
    examples: placeExamples(data),
    noun: data.transactions === undefined ? 'operation' : 'transaction',
  };
}

function placeExamples({ transactions, operations: { id: ids } }: PictureData): PlacedExample[] {
  const numbersOf = (wanted: readonly number[]): number[] =>
    wanted.flatMap((id) => {
      const number = lowerBound(ids.length, id, (i) => ids[i]!);
      return ids[number] === id ? [number] : [];
    });
  return (transactions?.examples ?? []).map((example, i) => ({
    name: example.name,
    isForbidden: i < transactions!.forbidden,
    operations: numbersOf(example.transactions.map(({ id }) => id)),
    core: numbersOf(example.transactions.slice(0, example.edges.length || undefined).map(({ id }) => id)),
    edges: example.edges.map(({ from, to, type }) => ({ type, operations: numbersOf([from, to]) })),
  }));
}

/** Returns the name of a process, or `null` for the lane of transactions without a process. */
export function processName({ data: { transactions } }: Model, process: number): string | null {
  return transactions === undefined ? String(process) : transactions.processes[process]!;
}

export function laneName(model: Model, process: number): string {
  const name = processName(model, process);
  return name === null ? 'no process' : `process ${visible(name)}`;
}

/** Sorts the violations by the time at which their culprits returned. */
function sortViolations({ partitions, operations }: PictureData): number[] {
  const endOf = (partition: number): number => {
    const { culprit } = partitions[partition]!.violation!;
    return operations.return[culprit] ?? Infinity;
  };
  return [...partitions.keys()]
    .filter((partition) => partitions[partition]!.violation !== null)
    .sort((a, b) => endOf(a) - endOf(b));
}

export function outcomeOf(model: Model, number: number): Outcome {
  return outcomes[model.outcome[number]!]!;
}

export function textOf({ data: { operations } }: Model, number: number): string {
  return operations.texts[operations.text[number]!]!;
}

/** Returns the key of an operation's partition, or `null` if there is only one partition. */
export function keyOf({ data: { partitions }, partition }: Model, number: number): string | null {
  return partitions[partition[number]!]?.key ?? null;
}

/** The position of an operation in an order. */
export interface Place {
  readonly order: OrderData;
  readonly position: number;
}

/**
 * Finds an operation in the main order of its partition, or else in the first other order that includes the operation.
 */
export function placeOf({ data: { partitions }, partition }: Model, number: number): Place | undefined {
  for (const order of partitions[partition[number]!]?.orders ?? []) {
    const position = order.operations.indexOf(number);
    if (position >= 0) return { order, position };
  }
  return undefined;
}
