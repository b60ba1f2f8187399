// A default run asks more of a system than its test did, and guesses how it starts. Where that, and not the system, has made the run fail, the test is
// repeated on a new cluster with a restriction, and the repetition gives the verdict.
import type { Aid, Environment } from '../environment/environment.ts';
import { hasReason } from '../history/reason.ts';
import { CONVERGENCE_MS } from '../workloads/options.ts';
import { findBreakingAids } from './aid-trials.ts';
import type { Experiment } from './experiment.ts';
import type { RunOptions, RunOutcome } from './run-experiment.ts';

/** What a run does otherwise than its experiment says. */
export interface Restrictions {
  /** Set if the system does not recover from an outage by itself: what happened in an earlier run. */
  readonly afterOutage?: string;
  /** The aids with which the system does not work. */
  readonly withheld: readonly Aid[];
  /** The services that turned out to prepare the system. */
  readonly awaited?: readonly string[];
  /** Set if the system needs time to settle before the first final operation. */
  readonly settles?: boolean;
  /** How these were found. */
  readonly remarks: readonly string[];
  /** Set for a run that only serves to find them. It gets no report, and is never the latest. */
  readonly isTrial?: boolean;
}

/** How a run has ended. */
export type Attempt = {
  readonly aids: readonly Aid[];
  readonly lateSetUps: readonly string[];
  readonly directory: string | undefined;
} & ({ readonly outcome: RunOutcome } | { readonly outcome?: undefined; readonly error: unknown });

export type RunOnce = (
  experiment: Experiment,
  options: RunOptions,
  limits: Restrictions,
) => Promise<RunOutcome>;

/** Each repetition adds a restriction, so there are few. */
export async function runAndRepeat(
  experiment: Experiment,
  options: RunOptions,
  runOnce: RunOnce,
): Promise<RunOutcome> {
  for (let restrictions: Restrictions = { withheld: [], remarks: [] }; ;) {
    const last = await attempt(runOnce, experiment, options, restrictions);
    const isAborted = (): boolean => options.signal?.aborted === true;
    const found = isAborted()
      ? undefined
      : await findRestriction(last, restrictions, experiment, options, runOnce);
    if (found === undefined || isAborted()) {
      if (last.outcome === undefined) throw last.error;
      return last.outcome;
    }
    const { remark, ...added } = found;
    options.output?.write(`${remark}\n`);
    const remarks =
      added.afterOutage === undefined ? [...restrictions.remarks, remark] : restrictions.remarks;
    restrictions = { ...restrictions, ...added, remarks };
  }
}

/** What the next run must do otherwise, and why. Undefined if the last run stands. */
async function findRestriction(
  last: Attempt,
  { withheld, awaited = [], settles = false, afterOutage }: Restrictions,
  experiment: Experiment,
  options: RunOptions,
  runOnce: RunOnce,
): Promise<(Partial<Restrictions> & { readonly remark: string }) | undefined> {
  const late = last.lateSetUps.filter((service) => !awaited.includes(service));
  if (late.length > 0 && last.outcome?.results.verdict !== 'valid') {
    const remark = `In a first run (${last.directory}), ${late.join(' and ')} finished after the workload had begun, so this run waits for that. To spare the first run, set setUpServices.`;
    return { awaited: [...awaited, ...late], remark };
  }
  if (!settles && hasReason(last.outcome?.results.causes, 'unsettled')) {
    const remark = `In a first run (${last.directory}), the system was still at work during the final operations, so this run waits before them. To spare the first run, set the workload's convergenceMs.`;
    return { settles: true, remark };
  }
  const found =
    experiment.nemesis?.isDefault === true
      ? await findBreakingAids(experiment, options, last, (trial, trialOptions, without) =>
          attempt(runOnce, trial, trialOptions, {
            withheld: [...withheld, ...without],
            awaited,
            settles,
            remarks: [],
            isTrial: true,
          }),
        )
      : undefined;
  if (found !== undefined) return { withheld: [...withheld, ...found.aids], remark: found.remark };
  const outage =
    afterOutage === undefined && last.outcome !== undefined ? describeOutage(last.outcome) : undefined;
  return outage === undefined ? undefined : { afterOutage: outage, remark: outage };
}

async function attempt(
  runOnce: RunOnce,
  experiment: Experiment,
  options: RunOptions,
  restrictions: Restrictions,
): Promise<Attempt> {
  const { withheld, awaited = [] } = restrictions;
  const isGiven = (facility: string): boolean => !withheld.some((aid) => aid === facility);
  let environment: Environment | undefined;
  let directory: string | undefined;
  const makeEnvironment: Experiment['makeEnvironment'] = async (given) => {
    const less = withheld.length > 0 && { withheld, facilities: given.facilities?.filter(isGiven) ?? [] };
    directory = given.directory;
    return (environment = await experiment.makeEnvironment({
      ...given,
      ...less,
      ...(awaited.length > 0 && { awaited }),
    }));
  };
  const { workload: given } = experiment;
  const waits = restrictions.settles === true && typeof given === 'object';
  const workload = waits ? { ...given, convergenceMs: CONVERGENCE_MS } : given;
  const end = await runOnce({ ...experiment, workload, makeEnvironment }, options, restrictions).then(
    (outcome) => ({ outcome }),
    (error: unknown) => ({ error }),
  );
  const had = { disk: environment?.disks?.wereMade, clock: environment?.hasReplacedClocks };
  const aids = (['disk', 'clock'] as const).filter((aid) => had[aid] === true && isGiven(aid));
  return { ...end, directory, aids, lateSetUps: environment?.lateSetUps ?? [] };
}

/** The faults before such an outage have no verdict without final reads, which only a new cluster can answer. */
function describeOutage({ results, folder }: RunOutcome): string | undefined {
  const { verdict, causes, crashes = [], faults } = results;
  const outage = causes?.find(({ code }) => code === 'needs_operator');
  if (outage === undefined || verdict === 'invalid') return undefined;
  const exit = crashes.findLast(({ isAtStart }) => !isAtStart);
  return `In a first run (${folder.path}), ${outage.message}${exit === undefined ? '' : `, and ${exit.description}`}. It may wait for an operator by design, so this run has only the milder faults. To demand a recovery, name ${faults.windows.at(-1)?.kind}.`;
}
