// Shrinking has three phases. It reproduces the violation, removes faults and steps, and measures how often the
// remaining plan fails. A run takes seconds and may pass by chance, so each phase runs its candidates in rotation, and
// stops at the first failure.
import { candidateOf, FEW_FAULTS, simplerThan, windowsAround, type Candidate } from './candidates.ts';
import type { Failure } from './failure.ts';
import { noRuns, type Hit, type Tally, type Trials } from './trials.ts';

/**
 * A candidate is given up after several passing runs. If the candidate fails as often as the current plan, this is the
 * desired probability that at least one of those runs fails.
 */
const CONFIDENCE = 0.9;
const MOST_PASSES = 8;
const START_AND_END_SECONDS = 8;
/** How many runs measure a plan: `full` normally, and `few` if the time is nearly used up. */
const MEASURED_RUNS = { full: 10, few: 4 };
/** The share of the time that is kept for measuring. */
const MEASURING_SHARE = 0.45;
/**
 * The measurement of a plan ends early once its passing runs outnumber its failing runs by this many. The next plan,
 * such as a longer version, is then measured.
 */
const TOO_MANY_PASSES = 3;

export interface Limits {
  /** The minimum number of passing runs before a candidate is given up. */
  readonly leastPasses: number;
  /**
   * A time budget for all runs together. As it runs out, a plan with at most `FEW_FAULTS` faults is no longer reduced,
   * and measurements use fewer runs.
   */
  readonly aimMs: number;
}

/**
 * Tries to reproduce the violation. The faults nearest to the violation get most of the time. If a candidate has at
 * most `FEW_FAULTS` faults, every second passing run doubles how often these faults are repeated within one run, up to
 * four times the original number.
 */
export async function reproduce(trials: Trials, failure: Failure): Promise<Hit | undefined> {
  const secondsOf = (candidate: Candidate): number =>
    START_AND_END_SECONDS + trials.planOf(candidate).timeLimitSeconds;
  const windows = windowsAround(failure).map((candidate, at) => {
    const weight = Math.max(1, at);
    return { candidate, weight, passes: 0, due: weight * secondsOf(candidate) };
  });
  while (trials.runsLeft > 0) {
    const next = windows.reduce((a, b) => (b.due < a.due ? b : a));
    const { faults, times } = next.candidate;
    const factor = faults.length > FEW_FAULTS ? 1 : Math.min(4, 2 ** Math.floor(next.passes++ / 2));
    const candidate = { faults, times: times * factor };
    next.due += next.weight * secondsOf(candidate);
    const hit = await trials.run(candidate);
    if (hit !== undefined) return hit;
  }
  return undefined;
}

/** Calls `onHit` for each simpler plan that fails. Returns whether every candidate has had its full number of runs. */
export async function reduce(
  trials: Trials,
  first: Hit,
  limits: Limits,
  onHit: (hit: Hit) => Promise<void>,
): Promise<boolean> {
  const keptRuns = Math.min(MEASURED_RUNS.full, Math.floor(trials.runsLeft / 3));
  // If the violation took many runs to reproduce, it is rare. That holds even if the plan that finally reproduced it
  // failed on its first run.
  const leastPasses = passesFor(trials.total, limits.leastPasses);
  for (let hit = first; ;) {
    const current = reachedIn(hit);
    const passes = passesFor(trials.tallyOf(hit.candidate), leastPasses);
    const runsOf = (candidate: Candidate): number => trials.tallyOf(candidate).runs;
    const [next] = simplerThan(current)
      .filter((candidate) => runsOf(candidate) < passes)
      .sort((a, b) => runsOf(a) - runsOf(b));
    if (next === undefined) return true;
    const isLate = trials.total.milliseconds + meanMs(trials.total) > (1 - MEASURING_SHARE) * limits.aimMs;
    if (trials.runsLeft <= keptRuns || (isLate && current.faults.length <= FEW_FAULTS)) return false;
    const simpler = await trials.run(next);
    if (simpler !== undefined) await onHit((hit = simpler));
  }
}

export interface Measured {
  readonly hit: Hit;
  readonly tally: Tally;
}

/**
 * Finds a plan that fails in at least half of its runs. It tries the last plan in `hits`, longer versions of that plan,
 * and the plan before it. Only new runs count, because the earlier failure rate of a plan that was chosen for failing
 * is biased upwards.
 */
export async function measure(trials: Trials, hits: readonly Hit[], { aimMs }: Limits): Promise<Measured> {
  const last = hits.at(-1) as Hit;
  const simplest = reachedIn(last);
  const once = last.failure.times === 1 && simplest.faults.length > 1 ? [{ ...simplest, times: 1 }] : [];
  // A plan that fails once in four runs must be three times as long in order to fail in most runs.
  const longer = [3, 6].map((factor) => ({ ...simplest, times: factor * simplest.times }));
  const earlier = hits.slice(-2, -1).map(reachedIn);
  function* ladder(): Iterable<Candidate> {
    yield* [...once.filter(() => simplest.times > 1), simplest];
    // A plan that has never failed again may owe its one failure to chance.
    yield* trials.tallyOf(simplest).failures <= 1 ? [...earlier, ...longer] : [...longer, ...earlier];
  }
  let best: Measured = { hit: last, tally: noRuns() };
  for (const candidate of ladder()) {
    const tally = noRuns();
    let hit = hits.find((one) => trials.tallyOf(one.candidate) === trials.tallyOf(candidate));
    // A failing run ends early, so a passing run may take twice the mean time.
    const isLate = (): boolean => trials.total.milliseconds + 2 * meanMs(tally) > aimMs;
    while (trials.runsLeft > 0 && tally.runs < MEASURED_RUNS[isLate() ? 'few' : 'full']) {
      hit = (await trials.run(candidate, tally)) ?? hit;
      if (tally.runs - 2 * tally.failures >= TOO_MANY_PASSES) break;
    }
    if (hit !== undefined && tally.runs > 0 && (best.tally.runs === 0 || rateOf(tally) > rateOf(best.tally)))
      best = { hit, tally };
    if (tally.runs > 0 && 2 * tally.failures >= tally.runs) break;
  }
  return best;
}

/** How many runs of a plan are needed to show its violation with this probability. */
export function runsFor(probability: number, tally: Pick<Tally, 'runs' | 'failures'>): number {
  return Math.ceil(Math.log(1 - probability) / Math.log(1 - rateOf(tally)));
}

/** The faults that the run had before it was stopped. */
function reachedIn({ candidate, failure }: Hit): Candidate {
  const { suspects } = failure;
  // Take the order from `suspects`, but the faults themselves from the candidate. Each fault then stays aimed as it was
  // in the plan that failed.
  const faults = suspects.flatMap(({ id }) => candidate.faults.find((fault) => fault.id === id) ?? []);
  return faults.length === candidate.faults.length ? { ...candidate, faults } : candidateOf(faults);
}

/**
 * Estimates the failure rate by Laplace's rule of succession, since one failure in one run does not mean that every run
 * fails.
 */
function rateOf({ runs, failures }: Pick<Tally, 'runs' | 'failures'>): number {
  return (failures + 1) / (runs + 2);
}

function passesFor(tally: Tally, least: number): number {
  return Math.max(least, Math.min(runsFor(CONFIDENCE, tally), MOST_PASSES));
}

function meanMs({ runs, milliseconds }: Tally): number {
  return milliseconds / Math.max(1, runs);
}
