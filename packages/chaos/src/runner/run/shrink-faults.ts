import { readFile } from 'node:fs/promises';

import { z } from 'zod';

import type { Results } from '../verdict/results.ts';
import { ChaosError, messageOf } from '../../errors.ts';
import type { FaultPlan, ScheduledFault } from '../nemesis/fault-plan.ts';
import { keepFaults } from '../nemesis/keep-faults.ts';
import { leaveOut } from '../../util/leave-out.ts';
import { parseDefinition } from '../../util/parse-definition.ts';
import type { Output } from './progress.ts';
import { readFaultPlan } from './read-fault-plan.ts';
import type { RunFolder } from './run-folder.ts';
import { DEFAULTS } from '../../util/defaults.ts';

/** Runs the same test with `nemesis({ plan })`, and with the seed and the time limit of the plan. */
export type RunAgain = (plan: FaultPlan) => Promise<{
  readonly folder: RunFolder;
  readonly results: Pick<Results, 'verdict'>;
}>;

export interface ShrinkFaultsOptions {
  /** How often a set of faults is run before it counts as harmless. Default 2. */
  readonly attempts?: number | undefined;
  /** The most runs to spend. Default 40. */
  readonly maxRuns?: number | undefined;
  /** When aborted, no further run begins, and the shortest plan so far is stored. */
  readonly signal?: AbortSignal | undefined;
  /** Gets a line for each run, and the result. Default: nothing is printed. */
  readonly output?: Pick<Output, 'write'> | undefined;
}

export interface ShrunkFaults {
  /** The shortest plan that was seen to fail: the original one if no other did. */
  readonly plan: FaultPlan;
  /** Where `plan` is stored. */
  readonly file: string;
  /** The run in which `plan` failed. */
  readonly folder: RunFolder;
  readonly runs: number;
  /** Whether leaving out each single fault of `plan` was tried, before the runs were used up. */
  readonly complete: boolean;
}

const schema = z.strictObject({
  attempts: z.number().int().positive().default(2),
  maxRuns: z.number().int().positive().default(DEFAULTS.shrinkRuns),
  signal: z.instanceof(AbortSignal).optional(),
  output: z.unknown().optional(),
});

const resultsSchema = z.object({
  verdict: z.string(),
  faults: z.object({ windows: z.array(z.object({ id: z.string(), status: z.string() })) }),
});

/**
 * Finds the fewest faults of an invalid run with which it is still invalid, and stores their plan in its folder.
 * Throws `bad_arguments` for a run that is not invalid. If a run throws, the shortest plan so far is stored first.
 */
export async function shrinkFaults(
  failed: RunFolder,
  runAgain: RunAgain,
  options: ShrinkFaultsOptions = {},
): Promise<ShrunkFaults> {
  const { attempts, maxRuns, signal } = parseDefinition('shrinkFaults', schema, options);
  const print = (line: string): void => options.output?.write(`${line}\n`);
  const original = await readFaultPlan(failed.path);
  let faults = await injectedFaults(failed, original);
  let best = { plan: original, folder: failed };
  let runs = 0;
  let complete = true;
  const harmless = new Set<string>();
  const stillFails = async (rest: readonly ScheduledFault[]): Promise<boolean> => {
    const key = JSON.stringify(rest.map(({ id }) => id));
    if (harmless.has(key)) return false;
    const plan = keepFaults(original, rest);
    for (let attempt = 0; attempt < attempts; attempt++) {
      if (runs >= maxRuns || signal?.aborted === true) return (complete = false);
      const { folder, results } = await runAgain(plan);
      print(`Shrinking, run ${++runs}: ${describe(plan)}: ${results.verdict}`);
      if (results.verdict !== 'invalid') continue;
      best = { plan, folder };
      await failed.writeJson('shrunkPlan', plan);
      return true;
    }
    // An interrupted run proves nothing.
    if (signal?.aborted === true) complete = false;
    harmless.add(key);
    return false;
  };
  await failed.writeJson('shrunkPlan', original);
  // Leaving out one fault can make another needless that was tried before it.
  for (let before = Infinity; faults.length > 0 && faults.length < before && complete;) {
    before = faults.length;
    faults = await leaveOut(faults, stillFails, () => !complete);
  }
  // Even if all faults that were injected are needed, the time after them may not be.
  if (best.plan === original && faults.length < original.faults.length) await stillFails(faults);
  const file = failed.file('shrunkPlan');
  const outcome =
    best.plan === original
      ? `No shorter plan failed in ${runs} runs`
      : `Shrunk in ${runs} runs to ${describe(best.plan)}`;
  print(`${outcome}${complete ? '' : '; the search was not finished'}.`);
  print(`Plan:       ${file}\nReport:     ${best.folder.file('report')}`);
  return { ...best, file, runs, complete };
}

/** The faults of the plan that the run reached and did not skip. */
async function injectedFaults(folder: RunFolder, plan: FaultPlan): Promise<readonly ScheduledFault[]> {
  let results: z.infer<typeof resultsSchema>;
  try {
    results = resultsSchema.parse(JSON.parse(await readFile(folder.file('results'), 'utf8')));
  } catch (cause) {
    throw new ChaosError('bad_run_folder', `${folder.path} has no results: ${messageOf(cause)}`, { cause });
  }
  if (results.verdict !== 'invalid')
    throw new ChaosError(
      'bad_arguments',
      `only an invalid run can be shrunk; ${folder.path} is ${results.verdict}`,
    );
  const ids = results.faults.windows.filter(({ status }) => status !== 'skipped').map(({ id }) => id);
  // The second attempt of the fault `f3` is `f3.2`.
  const injected = new Set(ids.flatMap((id) => [id, id.replace(/\.\d+$/, '')]));
  return plan.faults.filter(({ id }) => injected.has(id));
}

function describe({ faults, timeLimitSeconds }: FaultPlan): string {
  const kinds =
    faults.length > 4 ? `${faults.length} faults` : faults.map(({ action }) => action.kind).join(', ');
  return `${kinds || 'no fault'} in ${timeLimitSeconds} s`;
}
