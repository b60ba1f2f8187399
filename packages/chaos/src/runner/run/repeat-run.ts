// A default run demands more of a system than its test asked for, and guesses how the system starts. If there is direct
// evidence that this made the run fail, the test is repeated on a new cluster with a restriction, and the repetition
// gives the verdict.
import { ChaosError, messageOf } from '../../errors.ts';
import type { Aid } from '../environment/environment.ts';
import { describeAssumption, type Assumption } from '../history/assumption.ts';
import { hasReason, type Reason, type ReasonCode } from '../history/reason.ts';
import { hasWrongAnswer } from '../verdict/all-checks.ts';
import { fatalErrorsOf, logsOf, quoteAidError } from './aid-errors.ts';
import { assumptionOfAids } from './environment-reasons.ts';
import type { RunOptions, RunOutcome } from './run-experiment.ts';
import { RunFolder } from './storing/run-folder.ts';

/** The ways in which a repeated run deviates from its experiment. */
export interface Restrictions {
  /** Set if the system did not recover from an outage in an earlier run. Describes what happened in that run. */
  readonly afterOutage?: string;
  /** Set if a write may be so late that its absence must not end the faults. */
  readonly hasLateWrites?: boolean;
  /** The aids with which the system does not work. */
  readonly withheld: readonly Aid[];
  /** The services that turned out to prepare the system. */
  readonly awaited: readonly string[];
  /** One assumption for each of these restrictions, which says how the need for it was found. */
  readonly assumptions: readonly Assumption[];
  /** Set if the run must fail before its first fault in case the system does not serve requests. */
  readonly mustServe?: boolean;
  /** Set if this instance of the test has seen the writes of an earlier run. */
  readonly isReused?: boolean;
  /** A violation of an earlier run that nothing explains. It keeps this run from being valid. */
  readonly unexplained?: Reason;
}

/** What is known about a run, even if it has no verdict. */
export interface AttemptFacts {
  directory?: string;
  /** The aids that the nodes had although the test did not ask for them. */
  aids: readonly Aid[];
  lateSetUps: readonly string[];
  hasServed: boolean;
  hasWritten: boolean;
  /**
   * Set if a missing write has ended the faults. It becomes a reason for UNKNOWN unless the final reads prove a loss.
   */
  suspicion?: string | undefined;
}

export type Attempt = Readonly<AttemptFacts> &
  ({ readonly outcome: RunOutcome } | { readonly outcome?: undefined; readonly error: unknown });

const AIDS: Readonly<Record<Aid, { readonly name: string; readonly faults: string }>> = {
  disk: { name: "the runner's disk (a separate filesystem for the data)", faults: 'power losses' },
  clock: { name: "the runner's clock (libfaketime, or a module for Node.js)", faults: 'clock faults' },
};
const QUOTE_LENGTH = 400;
/** The reasons that a run may have only because its faults ended early, or because it is strict. */
const OF_EARLY_END: readonly ReasonCode[] = [
  'too_few_operations',
  'fault_without_effect',
  'partition_without_effect',
  'assumption',
];

/** Runs a test, and repeats it where necessary. Each repetition adds a restriction, so there can be only a few. */
export async function runAndRepeat(
  attempt: (restrictions: Restrictions) => Promise<Attempt>,
  { output, signal }: Pick<RunOptions, 'output' | 'signal'>,
): Promise<RunOutcome> {
  const follow = async (last: Attempt, before: Restrictions): Promise<Attempt> => {
    const isReused = before.isReused === true || last.hasWritten;
    for (const next of repetitionsOf(last, { ...before, isReused, mustServe: false })) {
      if (signal?.aborted === true) break;
      output?.write(`${announce(next)}\n`);
      const again = await attempt(next).catch((error: unknown): Attempt => {
        if (!isInvalid(last)) throw error;
        return { aids: [], lateSetUps: [], hasServed: false, hasWritten: false, error };
      });
      if (!refutes(again, next, before) || showsMore(again, last)) {
        const standing = await follow(again, next);
        const failure = failureOf(standing);
        if (failure === undefined || !isInvalid(last)) return standing;
        output?.write(
          `The repeated run did not finish, so the violation of the earlier run stands: ${failure}\n`,
        );
        await last.outcome?.folder.becomeLatest();
        break;
      }
      output?.write('That was not the cause.\n');
      if (again.outcome === undefined && again.directory !== undefined)
        await new RunFolder(again.directory).remove();
      if (last.directory !== undefined) await new RunFolder(last.directory).becomeLatest();
    }
    return last;
  };
  const none = { withheld: [], awaited: [], assumptions: [] };
  const standing = await follow(await attempt(none), none);
  if (standing.outcome === undefined) throw standing.error;
  return standing.outcome;
}

function isInvalid({ outcome }: Attempt): boolean {
  return outcome?.results.verdict === 'invalid';
}

/** Whether only the repetition has found a violation in what the system answered. */
function showsMore(again: Attempt, last: Attempt): boolean {
  return (
    again.outcome !== undefined &&
    isInvalid(again) &&
    hasWrongAnswer(again.outcome.results) &&
    !isInvalid(last)
  );
}

/** The error that kept a run from reaching a verdict of its own. Such a run cannot replace an earlier one. */
function failureOf(attempt: Attempt): string | undefined {
  if (attempt.outcome === undefined) return messageOf(attempt.error);
  if (isInvalid(attempt)) return undefined;
  return attempt.outcome.results.causes?.find(({ code }) => code === 'interrupted' || code === 'run_failed')
    ?.message;
}

/**
 * Whether a run without an aid shows that the aid was not the cause. That is so if the system still does not serve
 * requests, or still has the same error.
 */
function refutes(
  { hasServed, outcome }: Attempt,
  { mustServe, withheld }: Restrictions,
  before: Restrictions,
): boolean {
  if (mustServe === true) return !hasServed;
  const [aid] = withheld.slice(before.withheld.length);
  return aid !== undefined && outcome !== undefined && quoteAidError(aid, logsOf(outcome)) !== undefined;
}

function announce({ mustServe, withheld, assumptions }: Restrictions): string {
  if (mustServe === true)
    return `The system did not serve requests. Starting it again without the runner's ${withheld.join(' and ')}.`;
  return describeAssumption(assumptions.at(-1) as Assumption);
}

function assuming(before: Restrictions, assumption: Assumption): Restrictions {
  return { ...before, assumptions: [...before.assumptions, assumption] };
}

/** The runs that may replace the last one, to be tried in this order. Empty if the last run's result is final. */
function repetitionsOf(last: Attempt, before: Restrictions): Restrictions[] {
  const { outcome, directory } = last;
  if (outcome?.results.verdict === 'valid') return [];
  const lateWrite = before.hasLateWrites === true ? undefined : assumptionOfLateWrite(last);
  if (lateWrite !== undefined) return [{ ...assuming(before, lateWrite), hasLateWrites: true }];
  const late = last.lateSetUps.filter((service) => !before.awaited.includes(service));
  if (late.length > 0) {
    const next = assuming(before, {
      code: 'late_set_up',
      message: `In a first run (${directory}), ${late.join(' and ')} finished after the workload had begun. The runner assumed that this late set-up caused the failure, so this run waits until the set-up has finished.`,
      remedy: 'List the services that prepare the system in `setUpServices`.',
    });
    return [{ ...next, ...(outcome && violationAfterFault(outcome)), awaited: [...before.awaited, ...late] }];
  }
  const withoutAids = repetitionsWithoutAids(last, before);
  if (withoutAids.length > 0 || outcome === undefined || before.afterOutage !== undefined) return withoutAids;
  const outage = assumptionOfOutage(outcome);
  return outage === undefined
    ? []
    : [{ ...assuming(before, outage), afterOutage: describeAssumption(outage) }];
}

function repetitionsWithoutAids(last: Attempt, before: Restrictions): Restrictions[] {
  const { aids, hasServed, outcome } = last;
  const error = last.outcome === undefined ? last.error : undefined;
  const isMistake = error instanceof ChaosError && ['bad_arguments', 'bad_test'].includes(error.code);
  if (aids.length === 0 || isMistake || (hasServed && outcome === undefined)) return [];
  const without = (some: readonly Aid[], evidence: string): Restrictions => {
    const list = (field: 'name' | 'faults'): string => some.map((aid) => AIDS[aid][field]).join(' and ');
    const quote = evidence
      .replaceAll(`${last.directory}/`, '')
      .replaceAll(/\s+/g, ' ')
      .slice(0, QUOTE_LENGTH);
    const message = `The system does not work with ${list('name')}. This run does not use ${some.length === 1 ? 'it' : 'them'}, so ${list('faults')} are untested. In a first run (${last.directory}): ${quote}`;
    const next = assuming(before, assumptionOfAids(some, message));
    return { ...next, withheld: [...before.withheld, ...some] };
  };
  const errors = outcome === undefined ? [messageOf(error)] : fatalErrorsOf(outcome, last.hasWritten);
  for (const aid of aids) {
    const quote = quoteAidError(aid, errors);
    if (quote !== undefined) return [without([aid], quote)];
  }
  if (hasServed || (outcome !== undefined && hasWrongAnswer(outcome.results))) return [];
  const failure =
    outcome?.results.causes?.find(({ code }) => code !== 'undecided')?.message ?? messageOf(error);
  const choices = aids.length === 1 ? [aids] : [...aids.map((aid) => [aid]), aids];
  return choices.map((some) => ({ ...without(some, failure), mustServe: true }));
}

/**
 * Finds a violation that a late set-up does not explain. A late set-up destroys only the first writes, so it does not
 * account for a violation that may have begun with a fault.
 */
function violationAfterFault({ results, folder }: RunOutcome): Pick<Restrictions, 'unexplained'> {
  const { firstViolationSeconds = Infinity, faults, causes } = results;
  const violation = causes?.find(({ code }) => code === 'violation');
  if (violation === undefined || !faults.windows.some(({ from }) => from < firstViolationSeconds * 1e9))
    return {};
  const message = `a first run (${folder.path}) had a violation that may be due to a late set-up; list the services that prepare the system in setUpServices. The violation was: ${violation.message}`;
  return { unexplained: { code: 'undecided', message } };
}

/** Set if the faults ended early for a write that the final reads then found, and nothing else is wrong with the run. */
function assumptionOfLateWrite({ outcome, suspicion, directory }: Attempt): Assumption | undefined {
  const causes = outcome?.results.causes ?? [];
  const others = causes.filter(({ message }) => message !== suspicion);
  if (others.length === causes.length || others.some(({ code }) => !OF_EARLY_END.includes(code)))
    return undefined;
  return {
    code: 'late_work',
    message: `In a first run (${directory}), the runner stopped injecting faults because a write was missing, but the write appeared later. The runner assumed that the system was only slow, so this run continues its faults when a write is missing.`,
    remedy: "Raise the workload's `convergenceMs`.",
  };
}

/**
 * The faults before such an outage cannot be judged without final reads. The cluster no longer answers those reads, so
 * the run is repeated on a new cluster.
 */
function assumptionOfOutage({ results, folder }: RunOutcome): Assumption | undefined {
  const { causes, crashes = [], faults } = results;
  const outage = causes?.find(({ code }) => code === 'needs_operator');
  if (outage === undefined || hasReason(causes, 'violation')) return undefined;
  const exit = crashes.findLast(({ isAtStart }) => !isAtStart);
  return {
    code: 'without_outages',
    message: `In a first run (${folder.path}), ${outage.message}${exit === undefined ? '' : `, and ${exit.description}`}. The system may be designed to wait for an operator after such an outage, so this run injects only the milder faults.`,
    remedy: `If that is the design, give the test \`nemesis: ['single']\`. To demand a recovery, list ${faults.windows.at(-1)?.kind} in the test's \`nemesis\`.`,
  };
}
