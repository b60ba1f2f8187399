import { SeededRandom } from '@seaworthy/core/internal';

/**
 * One random source per process, so that its choices do not depend on how many operations the others made.
 */
export class ProcessRandoms {
  readonly #seed: number;
  readonly #randoms = new Map<number, SeededRandom>();

  constructor(seed: number) {
    this.#seed = seed;
  }

  of(process: number): SeededRandom {
    const known = this.#randoms.get(process);
    if (known !== undefined) return known;
    const random = new SeededRandom(this.#seed + 7919 * (process + 1));
    this.#randoms.set(process, random);
    return random;
  }
}
