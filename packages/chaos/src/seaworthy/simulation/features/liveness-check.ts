import type { FeatureProperty, Violate } from './properties.ts';

/** A condition that must become true within a bound. */
export interface Expectation {
  readonly property: FeatureProperty;
  /** The violation's message if the condition is not met. */
  readonly failure: string;
  readonly isMet: () => boolean;
  /** How many seconds the condition may take beyond the usual bound. Default 0. */
  readonly extraSeconds?: number;
  /** Replaces the default bound. */
  readonly boundSeconds?: number;
}

/**
 * Bounded liveness: limits how long clients wait. Only seconds in which some write was acknowledged count. A
 * cluster without a majority guarantees no progress, so an outage of any length causes no violation.
 */
export class LivenessCheck {
  readonly #boundSeconds: number;
  readonly #violate: Violate;
  /** Pending expectations, each with the value of `#seconds` when it was added. */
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

  /** Returns a predicate that holds once all currently pending expectations are met. */
  pending(): () => boolean {
    const expected = [...this.#open.keys()];
    return () => expected.every(({ isMet }) => isMet());
  }

  /** Called when the cluster has acknowledged a write. */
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
