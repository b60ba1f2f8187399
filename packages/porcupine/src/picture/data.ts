import type { Inference } from '../explain/infer.ts';
import type { IsolationResult } from '../isolation/result.ts';
import type { Example } from '../page/example.ts';
import type { Verdict } from '../result.ts';

/** The data that the page displays. Times are in the same units as the calls and returns of the operations. */
export interface PictureData {
  readonly title: string;
  readonly model: string;
  readonly verdict: Verdict;
  /** Why there is no verdict. Set only if the verdict is `unknown`. */
  readonly reason: string | null;
  /** How long the check took, in milliseconds. */
  readonly elapsed: number;
  readonly operations: OperationColumns;
  readonly partitions: readonly PartitionData[];
  /** The descriptions of the states. Orders refer to them by index. */
  readonly states: readonly string[];
  readonly annotations: readonly AnnotationData[];
  /** Milliseconds since the start, for every point at which an operation was called or returned, in order. */
  readonly times: readonly number[] | null;
  /** Set if the operations are transactions. In that case, there are no partitions and no states. */
  readonly transactions?: TransactionsData;
}

/** What the check of an isolation level adds to a picture. */
export interface TransactionsData extends Pick<
  IsolationResult,
  'isolation' | 'levels' | 'violated' | 'holds' | 'proved' | 'stats'
> {
  readonly examples: readonly Example[];
  /** The number of examples that the level forbids. They come first, and the level allows the remaining examples. */
  readonly forbidden: number;
  readonly mistakes: readonly string[];
  /** The number of processes in the whole history. */
  readonly processCount: number;
  /**
   * The process name for each number in {@link OperationColumns.process}. `null` means that no process was recorded.
   */
  readonly processes: readonly (string | null)[];
  /** The error of each failed transaction, by operation number. */
  readonly errors: Readonly<Record<number, string>>;
}

/**
 * Separates the steps in the text of a transaction. No step contains this string, and a canvas draws its line break as
 * a space.
 */
export const STEP_SEPARATOR = ';\n';

/**
 * The length with which a transaction without an invocation is drawn. Its bar starts at its completion, and ends before
 * the next event.
 */
export const UNRECORDED_LENGTH = 0.5;

export const outcomes = ['ok', 'fail', 'info'] as const;
export type Outcome = (typeof outcomes)[number];

/** Operations in the order of their calls, one value per operation in each column. */
export interface OperationColumns {
  readonly count: number;
  readonly id: readonly number[];
  readonly process: readonly number[];
  /** Indices into {@link OperationColumns.types}. */
  readonly type: readonly number[];
  /** Indices into the list of partitions. */
  readonly partition: readonly number[];
  /** Indices into {@link outcomes}. */
  readonly outcome: readonly number[];
  readonly call: readonly number[];
  /** `null` when the operation never returned or its outcome is unknown. */
  readonly return: readonly (number | null)[];
  /** Indices into {@link OperationColumns.texts}. */
  readonly text: readonly number[];
  readonly types: readonly OperationType[];
  readonly texts: readonly string[];
  /** The inferred outcomes, by operation number. Operations whose outcome was not inferred have no entry. */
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
  readonly method: string;
  /**
   * The main order comes first. For an invalid partition, it is followed by orders that would be legal if the outcome
   * of one operation were unknown.
   */
  readonly orders: readonly OrderData[];
  readonly violation: ViolationData | null;
}

/** An order of operations of one partition. */
export interface OrderData {
  /** A description of the order. */
  readonly label: string;
  /** The indices of the operations, in order. */
  readonly operations: readonly number[];
  /** Indices into the list of states: the initial state, then the state after each operation. */
  readonly states: readonly number[];
  /** The indices of the operations that could come next in real time, but that the model does not allow. */
  readonly blocked: readonly number[];
}

export interface ViolationData {
  readonly kind: string;
  readonly sentence: string;
  /** The indices of the operations that cannot be ordered, and of any others that the sentence names. */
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
