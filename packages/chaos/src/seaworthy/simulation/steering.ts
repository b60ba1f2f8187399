import type { Plan, RunResult } from './plan.ts';

/** Totals over the runs that had one trait. */
interface TraitStats {
  steps: number;
  /** In how many of these runs each coverage point was reached. */
  readonly reached: Map<string, number>;
}

/** Each trait starts with a score as if it had found something new in about one run, so that every trait gets tried. */
const PRIOR_STEPS = 30_000;

/**
 * Coverage-guided seed selection. It prefers plans that are likely to reach rarely covered points. A point is either an
 * event, or a fault in a particular phase of the protocol.
 *
 * Each point is worth 1, which is divided among the runs that reached it. A trait of a plan, such as a setting or a
 * kind of fault, earns what the runs with that trait have earned. A plan's score is the mean of its traits' earnings
 * per step. Plans are only chosen and never changed, so the seed alone is enough to replay a run.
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

  /** Returns the plan with the highest score. In a tie, the first such plan wins. */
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

/**
 * The traits of a plan: each setting with its value, each kind of fault with its frequency, and the trigger points that
 * faults wait for.
 */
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
