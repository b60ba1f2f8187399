import type { Partition } from '../model.ts';
import type { Operation } from '../operation.ts';
import type { CheckOptions } from '../options.ts';
import type { CheckStats, PartitionResult, Progress } from '../result.ts';
import type { PortableReference } from './import-model.ts';

/** The part of a check that one thread does. */
export interface Job {
  readonly reference: PortableReference;
  readonly partitions: readonly Partition<unknown, unknown>[];
  readonly options: Omit<CheckOptions, 'signal' | 'onProgress' | 'now' | 'timeLimit'>;
  /** In milliseconds since 1970, because `performance.now` has a different origin in each thread. */
  readonly deadline: number;
  readonly flags: Flags;
}

/** Flags that all threads share. Each is 0 until it is set. */
export type Flags = Int32Array;
/** The check was aborted. */
export const ABORTED = 0;
/** Some thread has found a partition invalid. */
export const INVALID = 1;

export function createFlags(): Flags {
  return new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
}

/** A thread's result for one partition, without the operations, which the main thread already has. */
export type Finding = Omit<PartitionResult<unknown, unknown>, 'operations'>;

/** A message from a worker thread. */
export type Answer =
  | { readonly type: 'progress'; readonly progress: Progress }
  | { readonly type: 'done'; readonly findings: readonly Finding[]; readonly stats: CheckStats }
  | {
      /** A function of the model threw. */
      readonly type: 'model error';
      readonly message: string;
      readonly cause: unknown;
      readonly operation: Operation<unknown, unknown> | undefined;
    };

/** Returns the current time on a clock that is the same in all threads. */
export function commonTime(): number {
  return performance.timeOrigin + performance.now();
}
