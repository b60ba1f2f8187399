import type { Plan, RunResult } from './plan.ts';

/** Totals over the runs that had one trait. */
interface TraitStats {
  steps: number;
  /** In how many of these runs each coverage point was reached. */
  readonly reached: Map<string, number>;
}

/** A trait begins as if it had found something new in about one run, so that each is tried. */
const PRIOR_STEPS = 30_000;

/**
 * Coverage-guided seed selection: prefers plans that are likely to reach rarely covered points (a fault in a
 * phase of the protocol, or an event). Each point is worth 1, shared among the runs that reached it. A plan's
 * score is the mean of what its traits have earned per step. Plans are only chosen, never changed, so a seed
 * alone replays its run.
 */
export class Steering {
  readonly #reached = new Map<string, number>();
  readonly #yields = new Map<string, TraitStats>();

  learn({ plan, met, exercised, steps }: RunResult): void {
    const events = Object.entries(exercised).flatMap(([name, times]) => (times > 0 ? name : []));
    const reached = [...met, ...events];
    countEach(this.#reached, reached);
    for (const trait of traitsOf(plan)) {
      const known = this.#yields.get(trait) ?? { steps: 0, reached: new Map<string, number>() };
      known.steps += steps;
      countEach(known.reached, reached);
      this.#yields.set(trait, known);
    }
  }

  /** The most promising plan; of equal ones, the first. */
  choose(plans: readonly Plan[]): Plan {
    const promises = plans.map((plan) => {
      const traits = traitsOf(plan);
      return traits.reduce((sum, trait) => sum + this.#worthOf(trait), 0) / traits.length;
    });
    const best = plans[promises.indexOf(Math.max(...promises))];
    if (best === undefined) throw new RangeError('there is no plan to choose from');
    return best;
  }

  #worthOf(trait: string): number {
    const { steps = 0, reached = [] } = this.#yields.get(trait) ?? {};
    let earned = 1;
    for (const [what, runs] of reached) earned += runs / (this.#reached.get(what) ?? runs);
    return earned / (PRIOR_STEPS + steps);
  }
}

function countEach(counts: Map<string, number>, names: readonly string[]): void {
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
}

/** Each setting with its value, each kind of fault with how often it comes, and the moments that faults wait for. */
function traitsOf({ seed: _, faults, link, limits, load, keysLoad, ...settings }: Plan): string[] {
  const kinds = new Map<string, number>();
  countEach(
    kinds,
    faults.map(({ type }) => type),
  );
  return [
    ...Object.entries({ settings, link, limits, load, keysLoad }).flatMap(([group, values]) =>
      Object.entries(values ?? {}).map(([name, value]) => `${group}.${name} ${String(value)}`),
    ),
    ...[...kinds].map(([type, times]) => `${type} 2^${Math.floor(Math.log2(times))}`),
    ...new Set(faults.flatMap(({ when }) => (when === undefined ? [] : `at ${when}`))),
  ];
}
