import type { CellKey, Value } from '../../values/cell.ts';

/** Identifies one of the dequeues of a drain. */
export interface DrainStep {
  /** The id of the drain. */
  readonly of: number;
  /** Counts from 0. It is -1 for the drain itself, before it is split. */
  readonly step: number;
}

export type QueueInput =
  | { readonly f: 'enqueue'; readonly key: CellKey; readonly value: Value }
  | { readonly f: 'dequeue'; readonly key: CellKey; readonly drain?: DrainStep };

/** The element that a dequeue returned, or `null` if the queue was empty. Always `null` for an enqueue. */
export type QueueOutput = Value | null;
