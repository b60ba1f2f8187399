import type { HistoryEvent } from '../../../packages/chaos/src/runner/history/event.ts';
import type { Item } from '../../../packages/chaos/src/runner/history/keys.ts';
import { changeLogOf } from '../../../packages/chaos/src/seaworthy/ordered-keys/checker/change-log.ts';
import type { ObservedRevisions } from '../../../packages/chaos/src/seaworthy/ordered-keys/checker/observed-revisions.ts';
import {
  keysOperationsIn,
  watchLogsIn,
} from '../../../packages/chaos/src/seaworthy/ordered-keys/checker/operations.ts';
import { observationsIn } from '../../../packages/chaos/src/seaworthy/ordered-keys/checker/order.ts';
import { replay, type Replayed } from '../../../packages/chaos/src/seaworthy/ordered-keys/checker/replay.ts';
import { SCOPE } from '../../../packages/chaos/src/seaworthy/ordered-keys/prefixes.ts';

/** The history's times are converted with one reading of the wall clock, which has only whole milliseconds. */
const CLOCK_ERROR_MS = 2;

/**
 * The states that the store went through, according to the clients. The checker of ordered keys has explained each
 * revision that the watch reported by one operation or by the end of a lease.
 */
export class TruePast {
  /** The revisions that have changed a key, in ascending order. */
  readonly revisions: readonly number[];
  /** The whole seconds on the wall clock during which the clients worked. */
  readonly seconds: readonly number[];
  readonly #replayed: Replayed;
  readonly #observed: ObservedRevisions;
  readonly #startMs: number;

  /** `startMs` is the wall clock's time at which the history's time is 0. */
  constructor(history: readonly HistoryEvent[], startMs: number) {
    const operations = keysOperationsIn(history);
    const watchLogs = watchLogsIn(operations);
    this.#startMs = startMs;
    this.#observed = observationsIn(operations, [], watchLogs);
    this.#replayed = replay(operations, changeLogOf(watchLogs, SCOPE), this.#observed);
    this.revisions = [...this.#replayed.makers.keys()];
    const first = Math.ceil(this.#wallMs(operations[0]?.began ?? 0) / 1_000);
    const last = Math.floor(this.#wallMs(operations.at(-1)?.began ?? 0) / 1_000);
    this.seconds = Array.from({ length: last - first + 1 }, (_, at) => first + at);
  }

  /** How many revisions the end of a lease has made. */
  get leaseEnds(): number {
    return [...this.#replayed.makers.values()].filter((maker) => 'lease' in maker).length;
  }

  keysAt(revision: number): readonly Item[] {
    return this.#replayed.past.in({}, revision);
  }

  /** The revisions that include every write that was acknowledged before `second`, and none that was invoked later. */
  revisionsAt(second: number): number[] {
    const [earliestMs, latestMs] = [1_000 * second - CLOCK_ERROR_MS, 1_000 * second + CLOCK_ERROR_MS];
    const seen = this.revisions.findLast(
      (revision) => this.#wallMs(this.#observed.first(revision)?.time ?? Infinity) < earliestMs,
    );
    const tooLate = this.revisions.find((revision) => {
      const maker = this.#replayed.makers.get(revision);
      return maker !== undefined && 'began' in maker && this.#wallMs(maker.began) > latestMs;
    });
    return [0, ...this.revisions].filter(
      (revision) => revision >= (seen ?? 0) && revision < (tooLate ?? Infinity),
    );
  }

  #wallMs(nanoseconds: number): number {
    return this.#startMs + nanoseconds / 1e6;
  }
}
