import type { Inference } from '../explain/infer.ts';
import type { IsolationResult } from '../isolation/result.ts';
import type { Example } from '../page/example.ts';
import type { Verdict } from '../result.ts';

/** The data that the page displays. Times are in the same units as the calls and returns of the operations. */
export interface PictureData {
  readonly title: string;
  readonly model: string;
  readonly verdict: Verdict;
  /** With the verdict `unknown`. */
  readonly reason: string | null;
  /** How long the check took, in milliseconds. */
  readonly elapsed: number;
  readonly operations: OperationColumns;
  readonly partitions: readonly PartitionData[];
  /** States in words; orders refer to them by number. */
  readonly states: readonly string[];
  readonly annotations: readonly AnnotationData[];
  /** Milliseconds since the start, for every point at which an operation was called or returned, in order. */
  readonly times: readonly number[] | null;
  /** Set if the operations are transactions. There are no partitions and no states then. */
  readonly transactions?: TransactionsData;
}

/** What the check of an isolation level adds to a picture. */
export interface TransactionsData extends Pick<
  IsolationResult,
  'isolation' | 'levels' | 'violated' | 'holds' | 'proved' | 'stats'
> {
  readonly examples: readonly Example[];
  /** The first this many examples are forbidden by the level, and the rest are allowed. */
  readonly forbidden: number;
  readonly mistakes: readonly string[];
  /** In the whole history. */
  readonly processCount: number;
  /** The names of the numbers in {@link OperationColumns.process}; `null` stands for no process. */
  readonly processes: readonly (string | null)[];
  /** Why transactions failed, by number of operation. */
  readonly errors: Readonly<Record<number, string>>;
}

/** Between the steps in the text of a transaction. No step contains it, and a canvas draws the line break as a space. */
export const STEP_SEPARATOR = ';\n';

/** A transaction without an invocation is drawn from its completion, and ends before the next event. */
export const UNRECORDED_LENGTH = 0.5;

export const outcomes = ['ok', 'fail', 'info'] as const;
export type Outcome = (typeof outcomes)[number];

/** Operations in the order of their calls, one value per operation in each column. */
export interface OperationColumns {
  readonly count: number;
  readonly id: readonly number[];
  readonly process: readonly number[];
  /** Numbers of {@link OperationColumns.types}. */
  readonly type: readonly number[];
  /** Numbers of partitions. */
  readonly partition: readonly number[];
  /** Numbers of {@link outcomes}. */
  readonly outcome: readonly number[];
  readonly call: readonly number[];
  /** `null` when the operation never returned or its outcome is unknown. */
  readonly return: readonly (number | null)[];
  /** Numbers of {@link OperationColumns.texts}. */
  readonly text: readonly number[];
  readonly types: readonly OperationType[];
  readonly texts: readonly string[];
  /** By number of operation. Only operations whose outcome was inferred have an entry. */
  readonly inferred: Readonly<Record<number, Inference>>;
}

export interface OperationType {
  readonly name: string;
  /** Whether operations of this type were never seen to change the state. */
  readonly readOnly: boolean;
}

export interface PartitionData {
  /** `null` when there is only one partition. */
  readonly key: string | null;
  readonly verdict: Verdict;
  readonly reason: string | null;
  readonly method: string | null;
  /**
   * The main order. For an invalid partition, it is followed by orders that would be legal if one outcome were unknown.
   */
  readonly orders: readonly OrderData[];
  readonly violation: ViolationData | null;
  /** Set if the model was seen to change its states. */
  readonly warning?: string;
}

/** An order of operations of one partition. */
export interface OrderData {
  /** What it is, in words. */
  readonly label: string;
  /** Numbers of operations. */
  readonly operations: readonly number[];
  /** Numbers of states: the initial state, then the state after each operation. */
  readonly states: readonly number[];
  /** Numbers of the operations that real time allows to come next, but the model does not. */
  readonly blocked: readonly number[];
}

export interface ViolationData {
  readonly kind: string;
  readonly sentence: string;
  /** Numbers of operations. */
  readonly operations: readonly number[];
  readonly culprit: number;
  readonly minimal: boolean;
  /** How many operations had returned in the longest linearizable prefix; `null` when it is not known. */
  readonly completed: number | null;
}

export interface AnnotationData {
  readonly label: string;
  readonly kind: string;
  readonly detail: string;
  readonly lane: string;
  readonly process: number | null;
  readonly from: number;
  /** `null` when it never ended. */
  readonly to: number | null;
}
