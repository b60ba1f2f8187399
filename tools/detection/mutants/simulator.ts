import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { choosePlan } from '../../../packages/chaos/src/seaworthy/simulation/choose-plan.ts';
import {
  WorkerPool,
  type Outcome,
} from '../../../packages/chaos/src/seaworthy/simulation/pool/worker-pool.ts';
import { bundle } from '../planting/bundle.ts';
import type { Copy } from './copy.ts';

const WORKER = 'chaos/src/seaworthy/simulation/pool/worker.ts';
/**
 * The limit for a run that normally takes a second. It catches runs that make progress, which satisfies the
 * pool, but never end.
 */
const RUN_MS = 300_000;
/** A mutant in an endless loop is given up after this long without progress; a bundled worker loads in seconds. */
const STANDSTILL_MS = 30_000;

/** The first run that failed. */
export interface SimulatorCatch {
  readonly by: 'simulator';
  readonly seed: number;
  readonly property: string;
  readonly message: string;
  /** Virtual time of all runs of that seed search together until then. */
  readonly virtualMs: number;
}

/** Runs the standard seeds with a mutant in the code. */
export class Simulator {
  readonly #copy: Copy;
  readonly #workers: number;
  readonly #baseline: string;
  readonly #signal: AbortSignal;
  /** Seeds that fail without any mutant. */
  readonly alarms = new Map<number, string>();
  readonly #passing = new Set<number>();

  private constructor(copy: Copy, workers: number, baseline: string, signal: AbortSignal) {
    this.#copy = copy;
    this.#workers = workers;
    this.#baseline = baseline;
    this.#signal = signal;
  }

  /** `copy` is without mutants at this time. */
  static async of(copy: Copy, workers: number, signal: AbortSignal): Promise<Simulator> {
    const baseline = join(copy.root, 'sound.mjs');
    await bundle({ packages: copy.packages, entry: WORKER, outfile: baseline, bug: null });
    return new Simulator(copy, workers, baseline, signal);
  }

  /**
   * Runs `seeds` on the mutated copy. Null if no seed fails, or the mutant is not part of the simulator's bundle.
   * `arePassing`: whether the seeds are known to pass without a mutant.
   */
  async searchSeeds(seeds: readonly number[], arePassing = false): Promise<SimulatorCatch | null> {
    if (seeds.length === 0) return null;
    const program = join(this.#copy.root, 'mutant.mjs');
    await bundle({ packages: this.#copy.packages, entry: WORKER, outfile: program, bug: null });
    if ((await readFile(program)).equals(await readFile(this.#baseline))) return null;
    for (;;) {
      const caught = await this.#run(program, seeds);
      if (caught === null || arePassing || (await this.#passesUnmutated(caught.seed))) return caught;
    }
  }

  /** Finds the first seed that fails: each process takes the next one, and finishes it. */
  async #run(program: string, seeds: readonly number[]): Promise<SimulatorCatch | null> {
    const took = new Map<number, number>();
    const found: Omit<SimulatorCatch, 'virtualMs'>[] = [];
    let next = 0;
    await withPool(program, this.#workers, this.#signal, async (pool) => {
      const worker = async (): Promise<void> => {
        while (found.length === 0 && next < seeds.length) {
          const seed = seeds[next++] as number;
          if (this.alarms.has(seed)) continue;
          const outcome = await runSeed(pool, seed);
          this.#signal.throwIfAborted();
          took.set(seed, virtualMsOf(outcome));
          const wrong = whatIsWrong(outcome);
          if (wrong !== null) found.push({ by: 'simulator', seed, ...wrong });
        }
      };
      await Promise.all(Array.from({ length: this.#workers }, worker));
    });
    const [first] = found.sort((a, b) => seeds.indexOf(a.seed) - seeds.indexOf(b.seed));
    if (first === undefined) return null;
    const until = [...took].filter(([seed]) => seeds.indexOf(seed) <= seeds.indexOf(first.seed));
    return { ...first, virtualMs: until.reduce((sum, [, virtualMs]) => sum + virtualMs, 0) };
  }

  /** Whether a seed passes without a mutant. */
  async #passesUnmutated(seed: number): Promise<boolean> {
    if (this.#passing.has(seed)) return true;
    const outcome = await withPool(this.#baseline, 1, this.#signal, (pool) => runSeed(pool, seed));
    this.#signal.throwIfAborted();
    const wrong = whatIsWrong(outcome);
    if (wrong === null) this.#passing.add(seed);
    else this.alarms.set(seed, `${wrong.property}: ${wrong.message}`);
    return wrong === null;
  }
}

async function runSeed(pool: WorkerPool, seed: number): Promise<Outcome> {
  let timer: NodeJS.Timeout | undefined;
  const tooLong = new Promise<Outcome>((resolve) => {
    const reason = `took more than ${RUN_MS / 1_000} s`;
    timer = setTimeout(() => resolve({ type: 'crash', reason }), RUN_MS);
  });
  try {
    return await Promise.race([pool.run(choosePlan(seed)), tooLong]);
  } finally {
    clearTimeout(timer);
  }
}

async function withPool<Result>(
  program: string,
  size: number,
  signal: AbortSignal,
  use: (pool: WorkerPool) => Promise<Result>,
): Promise<Result> {
  signal.throwIfAborted();
  const pool = new WorkerPool({ size, program, limitMs: STANDSTILL_MS });
  const close = (): void => pool.close();
  signal.addEventListener('abort', close);
  try {
    return await use(pool);
  } finally {
    signal.removeEventListener('abort', close);
    pool.close();
  }
}

function whatIsWrong(outcome: Outcome): { readonly property: string; readonly message: string } | null {
  if (outcome.type === 'abandoned') return null;
  if (outcome.type === 'crash') return { property: 'no end', message: outcome.reason };
  const { violation } = outcome.result;
  return violation === null ? null : { property: violation.property, message: violation.message };
}

function virtualMsOf(outcome: Outcome): number {
  return outcome.type === 'result' ? (outcome.result.violation?.atMs ?? outcome.result.virtualMs) : 0;
}
