import type { FeatureProperty, Violate } from './properties.ts';

/** Something that must happen soon. */
export interface Expectation {
  readonly property: FeatureProperty;
  /** What is wrong if it does not happen. */
  readonly failure: string;
  readonly isMet: () => boolean;
  /** Seconds that it may take beyond the usual bound. Default 0. */
  readonly extraSeconds?: number;
  /** Takes the place of the usual bound. */
  readonly boundSeconds?: number;
}

/**
 * Bounds on how long clients wait. Only seconds in which some write was acknowledged count: a cluster without a majority owes
 * nothing, so no outage raises an alarm, however long it lasts.
 */
export class LivenessCheck {
  readonly #boundSeconds: number;
  readonly #violate: Violate;
  /** Each with the count of seconds at which it was made. */
  readonly #open = new Map<Expectation, number>();
  #seconds = 0;
  #lastSecond = -1;

  constructor(boundSeconds: number, violate: Violate) {
    this.#boundSeconds = boundSeconds;
    this.#violate = violate;
  }

  expect(expectation: Expectation): void {
    this.#open.set(expectation, this.#seconds);
  }

  /** Returns a test of whether everything has happened that is expected now. */
  pending(): () => boolean {
    const expected = [...this.#open.keys()];
    return () => expected.every(({ isMet }) => isMet());
  }

  /** The cluster has acknowledged a write. */
  onProgress(nowMs: number): void {
    const second = Math.floor(nowMs / 1_000);
    if (second === this.#lastSecond) return;
    this.#lastSecond = second;
    this.#seconds++;
    for (const [expectation, since] of this.#open) {
      const { property, failure, isMet, extraSeconds = 0, boundSeconds = this.#boundSeconds } = expectation;
      const bound = boundSeconds + extraSeconds;
      if (isMet()) this.#open.delete(expectation);
      else if (this.#seconds - since > bound)
        this.#violate(property, `${failure}, although the cluster has taken writes for ${bound} s since`);
    }
  }
}
