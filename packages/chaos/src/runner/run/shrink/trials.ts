import { formatDuration } from '../../../util/temporal.ts';
import type { FaultPlan } from '../../nemesis/interface/fault-plan.ts';
import type { Results } from '../../verdict/results.ts';
import type { RunFolder } from '../storing/run-folder.ts';
import { describePlan, planOf, type Candidate } from './candidates.ts';
import { isSameKind, toFailure, type Failure } from './failure.ts';

/** Runs the same test with `nemesis({ plan })`, and with the seed and the time limit of the plan. */
export type RunAgain = (plan: FaultPlan) => Promise<{
  readonly folder: RunFolder;
  readonly results: Pick<Results, 'verdict'>;
}>;

/** The runs of one plan. */
export interface Tally {
  runs: number;
  failures: number;
  milliseconds: number;
}

/** A run that has shown the violation. */
export interface Hit {
  readonly candidate: Candidate;
  readonly plan: FaultPlan;
  readonly folder: RunFolder;
  readonly failure: Failure;
}

interface TrialOptions {
  readonly original: FaultPlan;
  readonly failure: Failure;
  readonly runAgain: RunAgain;
  readonly maxRuns: number;
  readonly signal: AbortSignal | undefined;
  readonly print: (line: string) => void;
}

export const noRuns = (): Tally => ({ runs: 0, failures: 0, milliseconds: 0 });

/** Runs candidates, and counts how often each shows the kind of violation that the original run had. */
export class Trials {
  readonly total = noRuns();
  readonly #options: TrialOptions;
  readonly #tallies = new Map<string, Tally>();

  constructor(options: TrialOptions) {
    this.#options = options;
  }

  get runsLeft(): number {
    return this.#options.signal?.aborted === true ? 0 : this.#options.maxRuns - this.total.runs;
  }

  planOf(candidate: Candidate): FaultPlan {
    return planOf(candidate, this.#options.original);
  }

  tallyOf(candidate: Candidate): Tally {
    const key = JSON.stringify(this.planOf(candidate));
    const tally = this.#tallies.get(key) ?? noRuns();
    this.#tallies.set(key, tally);
    return tally;
  }

  /** Runs a candidate once. The run is also added to the tally `measured`. */
  async run(candidate: Candidate, measured = noRuns()): Promise<Hit | undefined> {
    const { runAgain, signal, print, failure: wanted } = this.#options;
    const plan = this.planOf(candidate);
    const begin = performance.now();
    const { folder, results } = await runAgain(plan);
    const milliseconds = performance.now() - begin;
    const failure = toFailure(results, candidate.faults);
    const isHit = results.verdict === 'invalid' && isSameKind(failure, wanted);
    // An interrupted run proves nothing.
    if (!isHit && signal?.aborted === true) return undefined;
    for (const tally of [this.total, this.tallyOf(candidate), measured]) {
      tally.runs++;
      tally.failures += Number(isHit);
      tally.milliseconds += milliseconds;
    }
    const other =
      results.verdict === 'invalid' && !isHit
        ? `, but for another reason (${failure.kinds.join(', ')}; see ${folder.path})`
        : '';
    print(
      `Shrinking, run ${this.total.runs}: ${describePlan(plan)}: ${results.verdict}${other} (${formatDuration(milliseconds)})`,
    );
    return isHit ? { candidate, plan, folder, failure } : undefined;
  }
}
