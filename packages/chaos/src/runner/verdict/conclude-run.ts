// Turns the history of a run into its verdict. Users read VALID as "my system survived", so finding no violation is not
// enough: the run must also have been able to find one.
//
// A _checker_ comes with the workload and judges the system's answers. A _rule_, such as liveness, applies to every
// workload unless the test waives it. Each gives a _report_: valid, invalid or unknown. A _reason_ says why a run is
// not valid. A _remark_ is printed beside the verdict and never changes it. An _assumption_ is an open question
// that only the user can answer. It makes the run UNKNOWN, unless the test says `strict: false`.
//
// Three invariants hold. One violation makes the run INVALID, even if an error also ended the run early. The verdict is
// UNKNOWN instead only if the runner may have caused the violation: the system's set-up may not have finished, the
// runner's disk or clock broke the program, or the final reads came too early. A run is VALID only if every report is
// valid and no reason remains. The verdict depends only on what the run recorded, so the command `analyze` reaches it
// again from the stored run.
//
// Read this file first: it combines all reports and reasons. Then read:
//
// - `history-check.ts` passes each event to the checkers, and to the `RunView` from which the rules read.
// - `guarded-check.ts` handles a checker that throws, hangs or returns a malformed result.
// - `rules/judge-rules.ts` applies the rules and waivers. Beside it, `liveness.ts` finds a system that takes no writes
//   after the last fault, `availability.ts` an outage during faults that the test claims to tolerate, and `crashes.ts`
//   a node that exited unexpectedly. `exposure.ts` demands a fault after the first write, and lists what was left
//   untested. `assertions.ts` judges what the nodes say about themselves, and `upgrade.ts` finds a node that does not
//   come up on the version that it is given. Nodes whose final reads differ are found by `../view/comparison.ts`.
// - `efficacy.ts` makes a run UNKNOWN if too few operations succeeded or a requested fault had no effect.
// - `invariants.ts` and `store-checkers.ts` judge what clients cannot see: the nodes' logs and final states.
// - `locate-violations.ts` dates a violation and names the faults that may have caused it, sorted by `harshness.ts`.
// - `survival.ts` says how the system fared under each class of fault, and `timeline.ts` counts elections and
//   recoveries. `rules/stricter-rules.ts` explains where Maelstrom would judge differently.
// - `results.ts` defines `results.json`, and `check-fields.ts` fills the fields that describe a single check.
// - `check-run.ts` is the entry point for a history that a program passes to `checkRun`.
import { definedOf } from '../../util/defined-of.ts';
import type { CheckerViolation } from '../checkers/checker.ts';
import { describeAssumption, type Assumption } from '../history/assumption.ts';
import type { HistoryEvent } from '../history/event.ts';
import { hasReason, TRUNCATED, type Reason } from '../history/reason.ts';
import { SERVICE_RULES } from './all-checks.ts';
import { checkFields } from './check-fields.ts';
import { describeViolation } from './describe-findings.ts';
import { assumptionOfClocks, findInconclusiveReasons, type RunRequirements } from './efficacy.ts';
import type { RunView } from '../view/run-view.ts';
import { listVersionPeriods } from '../view/versions.ts';
import { NO_LOG_FINDINGS } from './invariants.ts';
import {
  describeLocation,
  locateMoment,
  locateViolations,
  narrowestFirst,
  type Location,
} from './locate-violations.ts';
import type { CheckReport, ClockSample, FinalState, Results, Verdict } from './results.ts';
import { locateAssertions } from './rules/assertions.ts';
import { assumptionOfTolerance, remarkOnOutages, remarkOnRunnerStalls } from './rules/availability.ts';
import { findCrashes, remarkOnClockGuard, withStrikes } from './rules/crashes.ts';
import { describeExposure } from './rules/exposure.ts';
import { judgeRules } from './rules/judge-rules.ts';
import { assumptionOfRefusals, remarkOnOperator } from './rules/liveness.ts';
import { assumptionOfStandbys } from './rules/standby.ts';
import { remarkOnRate, remarkOnStricterRules } from './rules/stricter-rules.ts';
import type { RunChecker } from './store-checkers.ts';
import { describeSurvival, remarkOnCrashes, remarkOnDurability, remarkOnShutdowns } from './survival.ts';
import { countElections, listRecoveries, remarkOnStaleLeaders, summarizeFaults } from './timeline.ts';

/** What is known of a run besides its history. */
export interface RunFacts {
  readonly clocks: readonly ClockSample[];
  readonly requirements: RunRequirements;
  /** Problems of the run itself, which make it inconclusive. */
  readonly runErrors: readonly Reason[];
  /** The final state of the cluster, if it is known. */
  readonly ending?: FinalState | undefined;
}

export interface RunFindings extends RunFacts {
  readonly view: RunView;
  readonly checks: readonly CheckReport[];
  /** The reports of the rules that the workload checks itself, such as `durability`. */
  readonly rules?: readonly CheckReport[];
  /** The history, which may be iterated several times. */
  readonly history: Iterable<HistoryEvent>;
  readonly runCheckers: readonly RunChecker[];
  /** Remarks on how the run was set up. */
  readonly caveats?: readonly string[];
  /** Set if the run was stopped at a violation. Too few faults or operations are then no reason for UNKNOWN. */
  readonly wasStopped?: boolean;
}

/** Adds the rules and the further checkers to the checks of the workload, and combines the verdicts. */
export function concludeRun(findings: RunFindings): Results {
  const { view, history, checks, clocks, runErrors, rules: ofWorkload = [] } = findings;
  const { run, leaderTerms: reigns } = view;
  const further = findings.runCheckers.map((checker) => checker({ history, view }));
  const facts = {
    operations: view.operations(),
    ...countElections(NO_LOG_FINDINGS, reigns),
    reigns,
    faults: summarizeFaults(view),
  };
  for (const { fields } of further) Object.assign(facts, fields);
  const rules = judgeRules(view, ofWorkload, checks.some(isInvalid));
  const ruled = rules.map(withName);
  const own = checks.map(withName);
  const stalledAt = view.notes.find(({ kind }) => kind === 'stall')?.at;
  // A stall comes before the violations that follow from it.
  const stalls = ruled.filter(({ name }) => name === 'liveness' && stalledAt !== undefined);
  const reports = [...new Set([...stalls, ...own, ...ruled, ...further.flatMap((one) => one.reports)])];
  const located = locateViolations(
    history,
    reports.flatMap(({ violations }) => violations),
    view,
  );
  const crashes = findCrashes(view);
  const later = crashes.filter(({ isAtStart }) => !isAtStart);
  for (const [at, violation] of ruled.findLast(({ name }) => name === 'crashes')?.violations.entries() ?? [])
    if (later[at] !== undefined)
      located.set(violation, locateMoment(later[at].time, withStrikes(view.faults.all, later[at])));
  const asserted = ruled.findLast(({ name }) => name === 'assertions');
  for (const [at, location] of locateAssertions(view).entries())
    if (asserted?.violations[at] !== undefined) located.set(asserted.violations[at], location);
  const [stall] = stalls[0]?.violations ?? [];
  // The sentence of a stall already names its fault, so no faults are appended.
  if (stall !== undefined && stalledAt !== undefined) located.set(stall, locateMoment(stalledAt, []));
  const endedEarly = findings.wasStopped === true || hasReason(runErrors, 'interrupted');
  const assumptions = [
    ...(view.end?.assumptions ?? []),
    ...assumptionOfRefusals(view),
    ...assumptionOfTolerance(view),
    ...assumptionOfStandbys(view),
  ];
  if (!reports.some(isInvalid)) assumptions.push(...assumptionOfClocks(view, findings.requirements));
  const ofService = ruled.filter(({ name }) => SERVICE_RULES.includes(name));
  const { verdict, causes } = conclude(
    hasFailedToStart(findings) ? reports.filter(isInvalid) : reports,
    own,
    located,
    [
      ...objectTo(assumptions, run?.strict === true, reports.filter(isInvalid), ofService),
      ...findUnknownReasons(findings, facts.elections, reports, endedEarly),
    ],
  );
  const ofData = reports
    .filter((report) => !ofService.includes(report) && report !== asserted)
    .flatMap(({ violations }) => violations.flatMap((one) => located.get(one) ?? []));
  const lost = [...checks, ...ofWorkload].reduce((all, { counts }) => all + (counts?.['lost'] ?? 0), 0);
  const isChecked =
    view.phases.has('last look') &&
    reports.every((one) => one.verdict === 'valid' || ofService.includes(one));
  const isSafe = (verdict === 'valid' || isChecked) && lost === 0;
  const [first] = [...located.values()].sort((a, b) => a.time - b.time);
  return {
    verdict,
    reasons: causes.map(({ message }) => message),
    causes,
    assumptions,
    remarks: [
      ...(verdict === 'invalid' ? remarkOnOperator(view, ofService) : []),
      ...remarkOnStaleLeaders(view),
      ...remarkOnOutages(view),
      ...remarkOnRunnerStalls(view),
      ...(findings.caveats ?? []),
      ...(lost > 0 && run?.waived.includes('durability') === true
        ? [`Acknowledged writes were lost (${lost}), which is allowed because the test waives durability.`]
        : []),
      ...remarkOnStricterRules(view, reports),
      ...remarkOnRate(view),
      ...remarkOnShutdowns(view),
      ...remarkOnCrashes(view, reports),
      ...remarkOnClockGuard(view),
      ...remarkOnDurability(view, ofData),
    ],
    survival: describeSurvival(view, isSafe, ofData),
    ...(first && {
      firstViolationSeconds: Math.round(first.time / 1e6) / 1e3,
      faultsBeforeViolation: first.faults.map(({ id }) => id),
    }),
    ...(view.end?.messages && { messages: { ...view.end.messages, operations: view.invocations } }),
    ...(run?.upgrade && { versions: listVersionPeriods(view) }),
    ...(view.application && { application: view.application }),
    checks: [...checks, ...further.flatMap((one) => one.reports)],
    ...(run && {
      rules,
      waived: run.waived,
      crashes,
      exits: findCrashes(view, 'exit'),
      exposure: describeExposure(view, run, rules),
    }),
    ...checkFields(
      checks,
      further.flatMap(({ details }) => details ?? []),
    ),
    ...facts,
    recoveries: listRecoveries(view, endedEarly),
    clocks,
  };
}

/** Nothing but its errors needs saying about a run that ended while it started. */
function hasFailedToStart({ view, runErrors }: Pick<RunFindings, 'view' | 'runErrors'>): boolean {
  return runErrors.length > 0 && view.phases.has('set-up') && !view.phases.has('main');
}

/** What makes the run inconclusive, whatever its checks say. */
function findUnknownReasons(
  { view, runErrors, ending, requirements, wasStopped }: RunFindings,
  elections: number,
  reports: readonly CheckReport[],
  endedEarly: boolean,
): Reason[] {
  const missing = (ending?.missing ?? []).map((what): Reason => ({
    code: 'not_recovered',
    message: `the cluster did not recover completely: ${what}`,
  }));
  const problems = [...(isTruncated(view, endedEarly) ? [TRUNCATED] : []), ...runErrors, ...missing];
  const unknownReasons = [...new Map(problems.map((reason) => [reason.message, reason])).values()];
  if (hasFailedToStart({ view, runErrors }) || hasReason(runErrors, 'flooded')) return unknownReasons;
  // If the faults ended early, a reason for each fault that was not reached would only repeat that fact.
  const reached = (kind: string): boolean => view.faults.all.some((fault) => fault.kind === kind);
  const isCutShort = view.application !== undefined && hasReason(runErrors, 'not_recovered');
  const nemeses = requirements.nemeses.filter((kind) => !isCutShort || reached(kind));
  if (wasStopped !== true)
    unknownReasons.push(...findInconclusiveReasons(view, { ...requirements, nemeses }, elections));
  else if (reports.every(({ verdict }) => verdict !== 'invalid'))
    unknownReasons.push({
      code: 'interrupted',
      message: 'the run was stopped early, at a violation that this check does not find',
    });
  return unknownReasons;
}

/**
 * The open questions that decide the verdict. If nothing is `invalid`, these are all the questions of a strict test.
 * Otherwise they are those that could explain every violation, whether or not the test is strict.
 */
function objectTo(
  assumptions: readonly Assumption[],
  isStrict: boolean,
  invalid: readonly CheckReport[],
  ofService: readonly CheckReport[],
): Reason[] {
  const isOutage = invalid.every((report) => ofService.includes(report));
  return assumptions
    .filter(({ excuses }) =>
      invalid.length === 0 ? isStrict : excuses === 'any violation' || (excuses === 'an outage' && isOutage),
    )
    .map((one) => ({ code: 'assumption', message: describeAssumption(one) }));
}

function isTruncated({ run, end, events, phases }: RunView, endedEarly: boolean): boolean {
  if (run !== undefined || end !== undefined) return run === undefined || end?.events !== events.main - 1;
  // Without notes on its run, a history is complete if it reaches the phase `last look` or the run ended early.
  return phases.has('set-up') && !phases.has('last look') && !endedEarly;
}

function isInvalid({ verdict }: CheckReport): boolean {
  return verdict === 'invalid';
}

/** Invalid outranks unknown, which outranks valid. `own` are the reports that came from the workload's checkers. */
function conclude(
  reports: readonly CheckReport[],
  own: readonly CheckReport[],
  located: ReadonlyMap<CheckerViolation, Location>,
  unknownReasons: readonly Reason[],
): { verdict: Verdict; causes: Reason[] } {
  const invalid = reports.filter(isInvalid);
  const violations = invalid
    .flatMap((report) =>
      report.counts?.['lost'] ? narrowestFirst(report.violations, located) : report.violations,
    )
    .map((one): Reason => ({
      code: 'violation',
      message: one.sentence + describeLocation(located.get(one)),
    }));
  // These problems can produce a false violation, but they do not put a valid result in doubt. All three can mislead a
  // checker of the workload. Only a doubtful start can also mislead a rule.
  const doubts = unknownReasons.filter(({ code }) =>
    ['doubtful_start', 'unsettled', 'reused_test'].includes(code),
  );
  // `unsettled` does not excuse a violation of linearizability, because a longer wait would not have removed it.
  const excuses = doubts.filter(
    ({ code }) =>
      code === 'doubtful_start' ||
      invalid.every((one) => own.includes(one) && (code !== 'unsettled' || one.model === undefined)),
  );
  const questions = unknownReasons.filter(({ code }) => code === 'assumption');
  const others = unknownReasons.filter((reason) => !doubts.includes(reason) && !questions.includes(reason));
  if (invalid.length > 0)
    return {
      verdict: questions.length + excuses.length > 0 ? 'unknown' : 'invalid',
      causes: [...questions, ...excuses, ...violations, ...others],
    };
  const undecided = reports
    .filter(({ verdict }) => verdict === 'unknown')
    .map(({ name, reason }): Reason => ({ code: 'undecided', message: reason ?? name }));
  // A flood of messages explains why the checks have too few operations, so the undecided checks are not listed.
  const causes = [...questions, ...(hasReason(others, 'flooded') ? [] : undecided), ...others];
  return { verdict: causes.length > 0 ? 'unknown' : 'valid', causes };
}

/** Prefixes each sentence of the report with the name of its check, since all reasons of a run share one list. */
function withName({ name, model, verdict, violations, reason, counts }: CheckReport): CheckReport {
  const label = model === undefined ? name : 'not linearizable';
  const sentences = violations.map((one) => `${label}: ${describeViolation(one)}`);
  if (verdict === 'invalid' && sentences.length === 0)
    sentences.push(model === undefined ? `${name}: ${reason ?? 'the history is invalid'}` : label);
  return {
    name,
    ...definedOf({ model, counts }),
    verdict,
    violations: sentences.map((sentence, at) => ({ ...violations[at], sentence })),
    reason: `${model === undefined ? name : 'linearizability'} is undecided: ${reason ?? 'no reason given'}`,
  };
}
