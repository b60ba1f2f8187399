// Finds out by experiment whether a run failed because of the disk or the clock that the runner gave the nodes. An aid is blamed
// only if each trial with it fails as the run did, and each trial without it passes.
import { rm } from 'node:fs/promises';

import { ChaosError, messageOf } from '../../errors.ts';
import type { Aid } from '../environment/environment.ts';
import { withError } from '../environment/process/exits/log-tail.ts';
import type { ReasonCode } from '../history/reason.ts';
import { noteOf } from '../history/run-notes.ts';
import type { Results } from '../verdict/results.ts';
import type { Experiment } from './experiment.ts';
import { planTrial, withLessPatience, type Symptom } from './plan-trial.ts';
import type { Attempt } from './repeat-run.ts';
import type { RunOptions } from './run-experiment.ts';

type RunTrial = (trial: Experiment, options: RunOptions, without: readonly Aid[]) => Promise<Attempt>;

const AIDS: Readonly<Record<Aid, { readonly name: string; readonly faults: string }>> = {
  disk: { name: "the runner's disk (a separate filesystem for the data)", faults: 'power losses' },
  clock: { name: "the runner's clock (libfaketime, or a module for Node.js)", faults: 'clock faults' },
};

const SERVICE_RULES = ['liveness', 'availability', 'crashes'];
const SERVICE_CODES: readonly ReasonCode[] = ['too_few_operations', 'not_recovered', 'needs_operator'];
const FAILURE_LENGTH = 400;

/** Undefined if the run passed, or if its failure stands. */
export async function findBreakingAids(
  experiment: Experiment,
  options: RunOptions,
  failed: Attempt,
  runTrial: RunTrial,
): Promise<{ readonly aids: readonly Aid[]; readonly remark: string } | undefined> {
  const symptoms = symptomsOf(failed);
  if (failed.aids.length === 0 || symptoms.length === 0 || isStallOfOther(failed)) return undefined;
  const { output, ...silent } = options;
  output?.write(`Trying whether the failure is due to the runner's ${failed.aids.join(' or ')}.\n`);
  // A crash must not end a trial before the loss that follows from it.
  const trialOptions = { ...silent, keepData: false, stopAtFirstViolation: !symptoms.includes('data') };
  const planned = planTrial(experiment, failed.outcome, symptoms);
  let quick = failed.outcome && withLessPatience(planned, failed.outcome);
  const run = async (without: readonly Aid[]): Promise<readonly Symptom[]> => {
    if (options.signal?.aborted === true) return [];
    const trial = await runTrial(quick ?? planned, trialOptions, without);
    quick ??= trial.outcome && withLessPatience(planned, trial.outcome);
    if (trial.directory !== undefined) await rm(trial.directory, { recursive: true, force: true });
    return symptomsOf(trial);
  };
  const repeated = new Set<Symptom>();
  const failsAgain = async (): Promise<boolean> => {
    const again = (await run([])).filter((symptom) => symptoms.includes(symptom));
    for (const symptom of again) repeated.add(symptom);
    return again.length > 0;
  };
  // A wrong answer that the run did not have may be due to what the test keeps from earlier runs. If not, the repetition finds it.
  const passesWithout = async (aids: readonly Aid[]): Promise<boolean> =>
    (await run(aids)).every((symptom) => symptom === 'data' && !symptoms.includes(symptom));

  // Most bugs need a harsher fault, so the first trial is usually the last. A start that has failed was such a trial.
  if (failed.outcome !== undefined && !(await failsAgain())) return undefined;
  if (!(await passesWithout(failed.aids))) return undefined;
  const aids = await findFewest(failed.aids, passesWithout);
  if (aids === undefined) return undefined;
  // A bug that shows at random seldom gets past all trials. One that does is frequent, so the longer run that follows finds it.
  if (!(await failsAgain()) || !(await failsAgain()) || !(await passesWithout(aids))) return undefined;
  // An aid that only stops the system does not explain a wrong answer.
  if (symptoms.includes('data') && !repeated.has('data')) return undefined;
  return { aids, remark: describe(aids, failed) };
}

async function findFewest(
  all: readonly Aid[],
  passesWithout: (aids: readonly Aid[]) => Promise<boolean>,
): Promise<readonly Aid[] | undefined> {
  for (const aids of all.length === 1 ? [all] : [...all.map((aid) => [aid]), all])
    if (await passesWithout(aids)) return aids;
  return undefined;
}

/** A service that has worked with the aids all along, and stalls after a fault of another one, does not stall because of them. */
function isStallOfOther({ outcome }: Attempt): boolean {
  if (outcome?.results.application === undefined) return false;
  const { crashes = [], faults } = outcome.results;
  const stalled = outcome.history.map(noteOf).find((note) => note?.kind === 'stall')?.nodes;
  const victims = faults.windows.at(-1)?.nodes ?? [];
  return (
    stalled?.every((node) => !victims.includes(node)) === true && crashes.every(({ isAtStart }) => isAtStart)
  );
}

function symptomsOf(attempt: Attempt): Symptom[] {
  if (attempt.outcome === undefined)
    return attempt.error instanceof ChaosError && attempt.error.code === 'bad_arguments' ? [] : ['service'];
  const { checks = [], rules = [], keys, invariants, causes = [] } = attempt.outcome.results;
  const ofService = rules.filter(({ name }) => SERVICE_RULES.includes(name));
  const ofData = [...checks, ...rules.filter((rule) => !ofService.includes(rule)), keys, invariants];
  const isInvalid = (report?: Pick<Results, 'verdict'>): boolean => report?.verdict === 'invalid';
  const hasStopped = ofService.some(isInvalid) || causes.some(({ code }) => SERVICE_CODES.includes(code));
  return [...(ofData.some(isInvalid) ? ['data' as const] : []), ...(hasStopped ? ['service' as const] : [])];
}

function describe(aids: readonly Aid[], failed: Attempt): string {
  const list = (field: 'name' | 'faults'): string => aids.map((aid) => AIDS[aid][field]).join(' and ');
  const them = aids.length === 1 ? 'it' : 'them';
  const failure = describeFailure(failed).replaceAll(/\s+/g, ' ').slice(0, FAILURE_LENGTH);
  return `The system does not work with ${list('name')}: short trials failed each time with ${them}, and never without. So this run goes without ${them}, and ${list('faults')} are untested. In a first run (${failed.directory}): ${failure}`;
}

/** What comes closest to the cause. */
function describeFailure(failed: Attempt): string {
  if (failed.outcome === undefined) return messageOf(failed.error).replaceAll(`${failed.directory}/`, '');
  const { crashes: [crash] = [], causes = [] } = failed.outcome.results;
  if (crash !== undefined) return [`${crash.description}.`, ...withError(crash.log, 2)].join(' ');
  const { message = '' } = causes.find(({ code }) => code !== 'undecided') ?? {};
  // The faults before it were not to blame.
  return message.replace(/ Seen( on \S+)? after:.*/, '');
}
