import { createHash } from 'node:crypto';

import type { Mutant } from '../mutants/mutant.ts';
import type { Source } from '../mutants/sources.ts';
import type { Mark } from './find-marks.ts';

/** The marks that one default plan reached. */
export interface SeedReach {
  readonly seed: number;
  /** The cost of the run. */
  readonly steps: number;
  readonly reached: readonly number[];
}

/** What `chaos:sim-marks --json` writes. */
export interface ReachFile {
  /** See {@link digestOf}. */
  readonly sources: string;
  readonly seeds: readonly SeedReach[];
}

/** The numbers of marks hold only for the very sources in which they were found. */
export function digestOf(sources: readonly Source[]): string {
  return createHash('sha256').update(JSON.stringify(sources)).digest('hex');
}

/** Which seeds reach which marks. */
export class Reach {
  readonly #marks: readonly Mark[];
  readonly #seeds: readonly SeedReach[];
  readonly #byMark: readonly SeedReach[][];

  constructor(marks: readonly Mark[], seeds: readonly SeedReach[]) {
    this.#marks = marks;
    this.#seeds = seeds;
    this.#byMark = marks.map(() => []);
    for (const seed of seeds) for (const mark of seed.reached) this.#byMark[mark]?.push(seed);
  }

  /** The number of seeds that reach a mark. */
  count(mark: number): number {
    return this.#byMark[mark]?.length ?? 0;
  }

  /**
   * Up to `most` of the seeds in which `mutant` can have an effect. Each next one reaches the most rare marks of the mutant's
   * file for its cost; a mark counts half for each seed before that reached it.
   */
  seedsFor(mutant: Mutant, most: number): readonly number[] {
    const weights = new Map<number, number>();
    for (const [mark, { file }] of this.#marks.entries())
      if (file === mutant.file) weights.set(mark, 1 / Math.max(1, this.count(mark)));
    const scoreOf = ({ reached, steps }: SeedReach): number =>
      reached.reduce((sum, mark) => sum + (weights.get(mark) ?? 0), Number.EPSILON) / steps;
    const left = new Set(this.#byMark[this.#markOf(mutant)] ?? this.#seeds);
    const chosen: number[] = [];
    while (chosen.length < most && left.size > 0) {
      const best = [...left].reduce((one, other) => (scoreOf(other) > scoreOf(one) ? other : one));
      left.delete(best);
      chosen.push(best.seed);
      for (const mark of best.reached) weights.set(mark, (weights.get(mark) ?? 0) / 2);
    }
    return chosen;
  }

  /** The innermost mark without which the mutant has no effect; -1 for code outside of all functions. */
  #markOf({ file, rule, start, end }: Mutant): number {
    const marks = [...this.#marks.entries()].filter(([, mark]) => mark.file === file);
    // Leaving out a guard changes only the runs in which its condition holds.
    const guard = marks.find(([, { kind, at }]) => rule === 'forgotten' && kind === 'then' && at === start);
    const around = marks.filter(([, mark]) => mark.start <= start && start < mark.end);
    const [innermost] = around
      .filter(([, mark]) => rule === 'order' || end <= mark.end)
      .sort(([, one], [, other]) => one.end - one.start - (other.end - other.start));
    return (guard ?? innermost)?.[0] ?? -1;
  }
}
