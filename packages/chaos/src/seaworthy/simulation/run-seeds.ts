// Runs a range of seeds. Each seed determines a plan, which a worker process runs. The outcomes are tallied, and
// failing plans are shrunk and stored so that they can be replayed.
import { availableParallelism } from 'node:os';

import type { Violation } from '../../simulator/engine/plan.ts';
import { countSeeds, type SeedRange } from '../../simulator/engine/seed-range.ts';
import { FailureFolder, type StoredFailure } from './failure-folder.ts';
import { drawPlans, type DrawnPlan } from './plan-source.ts';
import type { Exercised, Plan, RunResult } from './plan.ts';
import { WorkerPool, type Outcome, type WorkerPoolOptions } from './pool/worker-pool.ts';
import { shrink, type ShrinkResult } from './shrink.ts';
import { Tally, type Failure, type SeedNote } from './tally.ts';
import { DEFAULTS } from '../../util/defaults.ts';

export interface RunSeedsOptions {
  /** The seeds to draw plans from, or one plan to run as it is. */
  readonly what: SeedRange | Plan;
  /** Plan fields that are fixed instead of generated. Ignored for a given plan. */
  readonly overrides?: Partial<Plan>;
  /** Of each group of this many seeds, only the one most likely to reach a rare state is run. Default 1. */
  readonly steer?: number;
  /** The folder for the schedules and traces of failures. If this is null, they are not stored. */
  readonly folder: string | null;
  /** How many processes work at a time. Default: one for each core. */
  readonly workers?: number;
  /** The file to write the trace to, when there is only a single run. */
  readonly traceFile?: string;
  /** On abort, no further run starts, and the results so far are returned. */
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: SeedsProgress) => void;
  /** Called as soon as a seed fails or crashes, in the order in which runs end. */
  readonly onFound?: (seed: number, what: string) => void;
  /** The maximum number of runs to spend on shrinking one failing schedule. Default 200. With 0, nothing is shrunk. */
  readonly shrinkRuns?: number;
  /** The worker program and its limits; for tests of this command. */
  readonly pool?: Omit<WorkerPoolOptions, 'size'>;
}

export interface SeedsProgress {
  readonly total: number;
  readonly done: number;
  readonly invalid: number;
  readonly unknown: number;
  readonly crashed: number;
  /** Milliseconds of real time since the start. */
  readonly elapsedMs: number;
  /** The schedules that are being shrunk, and the runs spent on them. */
  readonly shrinking: { readonly schedules: number; readonly runs: number } | null;
}

/** A reported failure; `shortened` is null if its plan was not shrunk. */
export interface FailureReport {
  readonly seed: number;
  readonly violation: Violation;
  readonly plan: Plan;
  readonly traceHash: string;
  readonly shortened: ShrinkResult | null;
  /** Files in the folder of the run. */
  readonly kept: StoredFailure | null;
}

/** The results of running many seeds. */
export interface SeedsResults {
  readonly verdict: 'valid' | 'invalid' | 'unknown' | 'crash';
  readonly total: number;
  readonly done: number;
  readonly interrupted: boolean;
  readonly valid: number;
  readonly failures: readonly FailureReport[];
  /** The inconclusive seeds, each with the reason. */
  readonly unknown: readonly SeedNote[];
  /** Seeds whose runs killed their worker, hung, or threw. */
  readonly crashed: readonly SeedNote[];
  readonly exercised: Exercised;
  readonly runsWith: Exercised;
  /** In how many runs each fault struck in each phase of the protocol, such as `crash × joint`. */
  readonly met: Readonly<Record<string, number>>;
  readonly steps: number;
  readonly virtualMs: number;
  readonly wallMs: number;
  readonly seedsPerSecond: number;
  readonly workers: number;
  /** A digest of the traces of all runs. */
  readonly digest: string;
}

/** Shrinking is costly and further examples add little, so it is limited for each property and in total. */
const SHRUNK_PER_PROPERTY = 2;
const SHRUNK_IN_ALL = 6;

/** Runs plans in worker processes, and shrinks the plans that fail. */
export async function runSeeds(options: RunSeedsOptions): Promise<SeedsResults> {
  return await new SeedsRun(options).run();
}

class SeedsRun {
  readonly #options: RunSeedsOptions;
  readonly #pool: WorkerPool;
  readonly #workers: number;
  readonly #total: number;
  readonly #tally = new Tally();
  readonly #start = performance.now();
  #wallMs = 0;
  #shrinking: { schedules: number; runs: number } | null = null;

  constructor(options: RunSeedsOptions) {
    const { what, workers = availableParallelism(), pool, steer = 1 } = options;
    this.#options = options;
    this.#total = isPlan(what) ? 1 : Math.ceil(countSeeds(what) / steer);
    this.#workers = Math.min(workers, this.#total);
    this.#pool = new WorkerPool({ ...pool, size: workers });
  }

  get #isInterrupted(): boolean {
    return this.#options.signal?.aborted === true;
  }

  async run(): Promise<SeedsResults> {
    const close = (): void => this.#pool.close();
    this.#options.signal?.addEventListener('abort', close);
    try {
      const plans = this.#plans();
      await Promise.all(Array.from({ length: this.#workers }, () => this.#runAll(plans)));
      this.#wallMs = performance.now() - this.#start;
      this.#tally.sort();
      const told = await this.#reportFailures();
      return this.#results(told);
    } finally {
      this.#options.signal?.removeEventListener('abort', close);
      this.#pool.close();
    }
  }

  async *#plans(): AsyncGenerator<DrawnPlan> {
    const { what, overrides = {}, steer = 1 } = this.#options;
    if (isPlan(what)) yield { plan: what };
    else yield* drawPlans(what, overrides, steer);
  }

  /** One loop per worker; the loops share `plans`, and each takes the next plan when its run ends. */
  async #runAll(plans: AsyncIterator<DrawnPlan>): Promise<void> {
    while (!this.#isInterrupted) {
      const next = await plans.next();
      if (next.done === true) return;
      const { plan, onResult } = next.value;
      const outcome = await this.#pool.run(plan, { traceFile: this.#options.traceFile ?? null });
      onResult?.(outcome.type === 'result' ? outcome.result : null);
      this.#record(plan.seed, outcome);
      this.#reportProgress();
    }
  }

  #record(seed: number, outcome: Outcome): void {
    const { onFound } = this.#options;
    if (outcome.type === 'result') {
      const { violation } = outcome.result;
      this.#tally.add(seed, outcome.result);
      if (violation !== null) onFound?.(seed, `${violation.property}: ${firstLine(violation.message)}`);
    } else if (outcome.type === 'crash') {
      this.#tally.crash(seed, outcome.reason);
      onFound?.(seed, `crashed: ${firstLine(outcome.reason)}`);
    }
  }

  async #reportFailures(): Promise<FailureReport[]> {
    const { failures } = this.#tally;
    const chosen = choose(failures);
    if (chosen.size > 0) this.#shrinking = { schedules: chosen.size, runs: 0 };
    return await Promise.all(
      failures.map(async (failure): Promise<FailureReport> => {
        const { seed, violation, result } = failure;
        const shortened = chosen.has(failure) ? await this.#shrink(result) : null;
        const kept = chosen.has(failure) ? await this.#store(failure, shortened) : null;
        return { seed, violation, plan: result.plan, traceHash: result.traceHash, shortened, kept };
      }),
    );
  }

  async #shrink(result: RunResult): Promise<ShrinkResult | null> {
    const { shrinkRuns = DEFAULTS.sim.shrinkRuns } = this.#options;
    if (shrinkRuns === 0 || this.#isInterrupted) return null;
    const tryPlan = async (plan: Plan): Promise<RunResult | null> => {
      const outcome = await this.#pool.run(plan, { urgent: true });
      if (this.#shrinking !== null) this.#shrinking.runs++;
      this.#reportProgress();
      return outcome.type === 'result' ? outcome.result : null;
    };
    return await shrink(result, tryPlan, { maxRuns: shrinkRuns });
  }

  /** Stores the original and the shrunk plan of a failure, and the trace of the shrunk one. */
  async #store({ seed, result }: Failure, shortened: ShrinkResult | null): Promise<StoredFailure | null> {
    const { folder: root } = this.#options;
    if (root === null) return null;
    const folder = await FailureFolder.create(root, seed);
    const { plan, traceHash } = shortened ?? result;
    await folder.writePlans(result.plan, plan);
    const outcome = await this.#pool.run(plan, { traceFile: folder.traceFile, urgent: true });
    const again = outcome.type === 'result' ? outcome.result.traceHash : null;
    return folder.kept({ hasTrace: again !== null, repeats: again === null ? null : again === traceHash });
  }

  #reportProgress(): void {
    const { done, failures, unknown, crashed } = this.#tally;
    this.#options.onProgress?.({
      total: this.#total,
      done,
      invalid: failures.length,
      unknown: unknown.length,
      crashed: crashed.length,
      elapsedMs: performance.now() - this.#start,
      shrinking: this.#shrinking,
    });
  }

  #results(failures: readonly FailureReport[]): SeedsResults {
    const { valid, unknown, crashed, done, exercised, runsWith, steps, virtualMs } = this.#tally;
    const wallMs = this.#wallMs;
    return {
      verdict: this.#verdict(),
      total: this.#total,
      done,
      interrupted: this.#isInterrupted,
      valid,
      failures,
      unknown,
      crashed,
      exercised,
      runsWith,
      met: Object.fromEntries([...this.#tally.met].sort(([a], [b]) => (a < b ? -1 : 1))),
      steps,
      virtualMs,
      wallMs,
      seedsPerSecond: wallMs === 0 ? 0 : (done * 1000) / wallMs,
      workers: this.#workers,
      digest: this.#tally.digest,
    };
  }

  /**
   * `invalid` takes precedence over `unknown`, and `unknown` over `valid`. Runs that exercised nothing do not affect
   * the verdict, as long as most runs are valid. A single history that the checker could not decide makes the verdict
   * `unknown`.
   */
  #verdict(): SeedsResults['verdict'] {
    const { failures, crashed, valid, undecided, done } = this.#tally;
    if (failures.length > 0) return 'invalid';
    if (crashed.length > 0) return 'crash';
    return undecided > 0 || done < this.#total || valid * 2 <= done ? 'unknown' : 'valid';
  }
}

function firstLine(text: string): string {
  return text.split('\n', 1)[0] ?? '';
}

function isPlan(what: SeedRange | Plan): what is Plan {
  return 'faults' in what;
}

/** The first failures of each property. */
function choose(failures: readonly Failure[]): ReadonlySet<Failure> {
  const counts = new Map<string, number>();
  const chosen = new Set<Failure>();
  for (const failure of failures) {
    const { property } = failure.violation;
    const count = counts.get(property) ?? 0;
    if (count === SHRUNK_PER_PROPERTY || chosen.size === SHRUNK_IN_ALL) continue;
    counts.set(property, count + 1);
    chosen.add(failure);
  }
  return chosen;
}
