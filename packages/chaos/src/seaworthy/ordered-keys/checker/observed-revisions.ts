import { firstWhere } from './first-where.ts';

/** A revision that a client observed, at a point of the history. */
export interface RevisionObservation {
  readonly at: number;
  /** Nanoseconds since the start of the run. */
  readonly time: number;
  readonly revision: number;
  /** The observer, for messages. */
  readonly name: string;
  /** The history index of its invocation, if it has one. */
  readonly from: number | null;
}

/**
 * The highest observed revision over time. Revisions are monotonic, so a later request must not see a lower
 * one.
 */
export class ObservedRevisions {
  /** The observations that raised the highest revision, in history order. */
  readonly #highest: RevisionObservation[] = [];

  constructor(observations: readonly RevisionObservation[]) {
    for (const observation of [...observations].sort((a, b) => a.at - b.at))
      if (observation.revision > (this.#highest.at(-1)?.revision ?? 0)) this.#highest.push(observation);
  }

  /** The highest revision that was seen before the event of index `at`. */
  before(at: number): RevisionObservation | null {
    return this.#highest[firstWhere(this.#highest, (one) => one.at >= at) - 1] ?? null;
  }

  /** The first time that a revision of at least `revision` was seen. */
  first(revision: number): RevisionObservation | null {
    return this.#highest[firstWhere(this.#highest, (one) => one.revision >= revision)] ?? null;
  }
}
