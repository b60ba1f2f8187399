import type { Operation } from '../operation.ts';

/** How a partition was decided: by the search, or by the fast path of that name. */
export type Method = 'search' | 'unique-writes' | 'counter' | 'set' | 'queue' | 'mutex' | 'list-append';

/** What a fast path found. */
export type FastOutcome<I, O> =
  | {
      readonly verdict: 'valid';
      /** A legal order: the ids of all completed operations, and of the optional ones that took effect. */
      readonly order: readonly number[];
    }
  | {
      readonly verdict: 'invalid';
      /**
       * Operations that cannot be ordered, whatever the other operations of the partition do. Either they contradict
       * each other, or (with `isCore`) no other operation can supply what they need.
       */
      readonly witness: readonly Operation<I, O>[];
      /**
       * Set if the witness is minimal: if any one of its operations may happen at any time, the rest can be ordered.
       */
      readonly isCore?: true;
    };

/**
 * Decides a certain kind of history in near-linear time, using knowledge about the model. Its verdict is final, because
 * each fast path is sound and complete for the histories that it accepts.
 */
export interface FastPath<I, O> {
  readonly method: Exclude<Method, 'search'>;
  /** The maximum number of bytes that the fast path needs for each operation, not counting the result. */
  readonly bytesPerOperation: number;
  /**
   * Yields regularly, so that the caller can check its limits.
   *
   * @returns `undefined` if the fast path does not apply to the history, which then needs a search.
   */
  decide(operations: readonly Operation<I, O>[]): Generator<void, FastOutcome<I, O> | undefined>;
}

/** The number of operations that are looked at between two yields, which takes a few milliseconds. */
export const STRIDE = 1 << 16;

/**
 * Walks through a list in chunks, and yields between them.
 *
 * @param act handles the positions from its first argument up to, but not including, its second. If it returns a value,
 * the walk ends with that value.
 */
export function* inStrides<T>(
  length: number,
  act: (from: number, to: number) => T | undefined,
): Generator<void, T | undefined> {
  for (let from = 0; from < length; from += STRIDE) {
    if (from > 0) yield;
    const found = act(from, Math.min(from + STRIDE, length));
    if (found !== undefined) return found;
  }
  return undefined;
}
