import type { Random } from '@seaworthy/core';
import { whyUnknownOption } from '@seaworthy/core/internal';

/** How well one direction between two nodes works. Rates are probabilities from 0 to 1. */
export interface LinkConditions {
  readonly minDelayMs: number;
  readonly maxDelayMs: number;
  readonly lossRate: number;
  readonly duplicateRate: number;
  /** Whether a message may overtake an earlier message that has a longer delay. */
  readonly reorder: boolean;
}

export const QUIET: LinkConditions = {
  minDelayMs: 1,
  maxDelayMs: 1,
  lossRate: 0,
  duplicateRate: 0,
  reorder: false,
};

/** Decides the delays and faults of a link, using a random source that the test has seeded. */
export class Fate {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  happens(rate: number): boolean {
    // No number is drawn for a rate of 0, so that faultless links do not consume the random sequence.
    return rate > 0 && this.#fraction() < rate;
  }

  delayMs({ minDelayMs, maxDelayMs }: LinkConditions): number {
    return maxDelayMs <= minDelayMs ? minDelayMs : minDelayMs + this.#fraction() * (maxDelayMs - minDelayMs);
  }

  #fraction(): number {
    return this.#random.uint32() / 0x1_0000_0000;
  }
}

/** Applies `change` to `base` and validates the result. Throws a `RangeError` that says what was expected. */
export function changeConditions(base: LinkConditions, change: Partial<LinkConditions>): LinkConditions {
  const unknown = whyUnknownOption('a link', change, QUIET);
  if (unknown !== null) throw new RangeError(unknown);
  const conditions = { ...base, ...change };
  // If only the minimum delay is raised, the maximum rises with it.
  if (change.maxDelayMs === undefined && conditions.maxDelayMs < conditions.minDelayMs)
    return changeConditions(base, { ...change, maxDelayMs: conditions.minDelayMs });
  const { minDelayMs, maxDelayMs, lossRate, duplicateRate } = conditions;
  if (!(minDelayMs >= 0 && maxDelayMs >= minDelayMs && Number.isFinite(maxDelayMs)))
    throw new RangeError(`expected delays with 0 <= min <= max, got ${minDelayMs} and ${maxDelayMs}`);
  for (const rate of [lossRate, duplicateRate]) {
    if (!(rate >= 0 && rate <= 1)) throw new RangeError(`expected a rate from 0 to 1, got ${rate}`);
  }
  return conditions;
}
