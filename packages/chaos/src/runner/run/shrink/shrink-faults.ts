import { existsSync } from 'node:fs';

import { z } from 'zod';

import { printable } from '../../../errors.ts';
import { DEFAULTS } from '../../../util/defaults.ts';
import { parseDefinition } from '../../../util/parse-definition.ts';
import type { FaultPlan } from '../../nemesis/interface/fault-plan.ts';
import type { Output } from '../output/progress.ts';
import type { RunFolder } from '../storing/run-folder.ts';
import { describePlan } from './candidates.ts';
import { readFailedRun } from './failure.ts';
import { measure, reduce, reproduce } from './search.ts';
import { Trials, type Hit, type RunAgain, type Tally } from './trials.ts';

export type { RunAgain };

export interface ShrinkFaultsOptions {
  /**
   * The minimum number of passing runs after which a set of faults counts as harmless. More runs are made if the
   * violation is rare. Default 3.
   */
  readonly attempts?: number | undefined;
  /**
   * The maximum number of runs. The default is 40, but fewer are used if a plan of three faults is found and measured
   * within five minutes.
   */
  readonly maxRuns?: number | undefined;
  /** When aborted, no further run begins, and the shortest plan so far is stored. */
  readonly signal?: AbortSignal | undefined;
  /** Gets a line for each run, and the result. Default: nothing is printed. */
  readonly output?: Pick<Output, 'write'> | undefined;
}

export interface ShrunkFaults {
  /** A short plan that was seen to fail. It is the original plan if no other plan failed. */
  readonly plan: FaultPlan;
  /** Where `plan` is stored. */
  readonly file: string;
  /** A run in which `plan` failed. */
  readonly folder: RunFolder;
  readonly runs: number;
  /**
   * Whether shrinking has tried to leave out each fault and each step of `plan` before the runs or the time were used
   * up.
   */
  readonly complete: boolean;
  /** The runs that measured how often `plan` fails, and their total time. Missing if there were no such runs. */
  readonly measured?: Readonly<Tally>;
}

const AIM_MS = 300_000;

const schema = z.strictObject({
  attempts: z.number().int().positive().default(3),
  maxRuns: z.number().int().positive().optional(),
  signal: z.instanceof(AbortSignal).optional(),
  output: z.unknown().optional(),
});

/**
 * Finds a few faults of an invalid run that cause the same kind of violation again, and stores their plan in its folder.
 * Throws `bad_arguments` for a run that is not invalid. If a run throws, the shortest plan so far is stored first.
 */
export async function shrinkFaults(
  failed: RunFolder,
  runAgain: RunAgain,
  options: ShrinkFaultsOptions = {},
): Promise<ShrunkFaults> {
  const { attempts, maxRuns, signal } = parseDefinition('shrinkFaults', schema, options);
  const print = (line: string): void => options.output?.write(`${printable(line)}\n`);
  const { plan: original, failure } = await readFailedRun(failed);
  const trials = new Trials({
    original,
    failure,
    runAgain,
    maxRuns: maxRuns ?? DEFAULTS.shrinkRuns,
    signal,
    print,
  });
  const limits = { leastPasses: attempts, aimMs: maxRuns === undefined ? AIM_MS : Infinity };
  const file = failed.file('shrunkPlan');
  const hits: Hit[] = [];
  const keep = async (hit: Hit): Promise<void> => {
    hits.push(hit);
    await failed.writeJson('shrunkPlan', hit.plan);
  };

  // The result of an earlier search stays until there is a new one.
  const hasResult = existsSync(file);
  if (!hasResult) await failed.writeJson('shrunkPlan', original);
  const first = await reproduce(trials, failure);
  if (first === undefined) {
    const { runs } = trials.total;
    print(
      runs === 0 ? 'Shrinking was interrupted.' : `The violation did not happen again in ${countRuns(runs)}.`,
    );
    return {
      plan: original,
      folder: failed,
      file: hasResult ? failed.file('plan') : file,
      runs,
      complete: false,
    };
  }
  await keep(first);
  const complete = await reduce(trials, first, limits, keep);
  const { hit, tally } = await measure(trials, hits, limits);
  const simplest = hits.at(-1) as Hit;
  await keep(hit);
  const { plan, folder } = hit;
  const { runs } = trials.total;
  print(`Shrunk in ${countRuns(runs)} to: ${describePlan(plan)}.`);
  if (hit.candidate.faults.length > simplest.candidate.faults.length)
    print(`A shorter plan also failed, but rarely: ${describePlan(simplest.plan)}.`);
  if (!complete) print('The search did not finish, so some of these faults may not be needed.');
  print(`Hit rate:   ${describeRate(tally)}\nPlan:       ${file}\nReport:     ${folder.file('report')}`);
  return { plan, folder, file, runs, complete, ...(tally.runs > 0 && { measured: tally }) };
}

function describeRate({ runs, failures, milliseconds }: Tally): string {
  if (runs === 0) return 'not measured';
  return `fails in ${failures} of ${countRuns(runs)} of about ${Math.round(milliseconds / runs / 1000)} s each`;
}

function countRuns(runs: number): string {
  return `${runs} ${runs === 1 ? 'run' : 'runs'}`;
}
