// A test may keep what was acknowledged in a global variable, and so take the writes of an earlier run for lost. Before the runner
// runs a test again, a control run without operations therefore shows what its checkers report of a new cluster anyway.
import { rm } from 'node:fs/promises';

import type { Checker, ReportedResult, ReportedViolation } from '../checkers/checker.ts';
import type { CheckerFunction } from '../checkers/checkers-of.ts';
import { startGenerator, type OperationGenerator } from '../generators/generator.ts';
import type { HistoryEvent } from '../history/event.ts';
import { builtInOptions } from '../workloads/built-in.ts';
import type { Workload } from '../workloads/workload.ts';
import { planTrial } from './plan-trial.ts';
import type { RunOnce } from './repeat-run.ts';
import type { RunOutcome } from './run-experiment.ts';

type OwnChecker = Checker<ReportedResult> | CheckerFunction;
type Report = Awaited<ReturnType<CheckerFunction>>;
/** `again` makes the checker judge the same history once more. */
type Review = (report: Report, again: () => Report | Promise<Report>) => Report | Promise<Report>;

/** What a checker has reported of a control run. */
interface Baseline {
  readonly sentences: ReadonlySet<string>;
  readonly again: () => Report | Promise<Report>;
}

const CONTROL_SECONDS = 0.1;
/** Keeps the numbers of `unique()` apart from those of earlier runs. */
const NUMBERS_PER_RUN = 1_000_000;
const ADVICE =
  "keep the checker's state in its own call, or name the faults, so that the test runs only once";
const REMARK = `The test's checker reports violations even of a new cluster without operations, probably from a global variable with data of earlier runs. These do not count. To avoid that, ${ADVICE}.`;
const UNDECIDED: ReportedResult = {
  verdict: 'unknown',
  reason: `its violations cannot be told from those that it keeps from earlier runs of this test; ${ADVICE}`,
};

/** For all runs and trials of one test. */
export function allowForGlobals(runOnce: RunOnce): RunOnce {
  let runs = 0;
  /** Trials need a control only to explain a violation, and none once a control has shown no state. */
  let controlsTrials = false;
  let hadViolation = false;
  return async (experiment, options, restrictions) => {
    const { workload } = experiment;
    const isTrial = restrictions.isTrial === true;
    const number = runs++;
    if (typeof workload === 'string' || builtInOptions(workload) !== undefined)
      return await runOnce(experiment, options, restrictions);
    const baselines =
      number > 0 && (!isTrial || controlsTrials)
        ? await runControl(runOnce, workload, experiment, options, restrictions)
        : new Map<OwnChecker, Baseline>();
    const hasState = [...baselines.values()].some(({ sentences }) => sentences.size > 0);
    if (baselines.size > 0) controlsTrials = hasState;
    const checker = [workload.checker].flat().map((one) => discounting(one, baselines.get(one)));
    const generator =
      hasState || (hadViolation && !isTrial)
        ? withNumbersFrom(number * NUMBERS_PER_RUN, workload.generator)
        : workload.generator;
    const outcome = await runOnce(
      { ...experiment, workload: { ...workload, generator, ...(hasState && { checker }) } },
      options,
      hasState ? { ...restrictions, remarks: [...restrictions.remarks, REMARK] } : restrictions,
    );
    hadViolation ||= isViolated(outcome);
    if (!isTrial) controlsTrials = isViolated(outcome);
    return outcome;
  };
}

function isViolated({ results }: RunOutcome): boolean {
  return results.checks?.some(({ verdict }) => verdict === 'invalid') === true;
}

/** Has no entry for a checker that gave no report, as when the cluster did not start. */
async function runControl(
  runOnce: RunOnce,
  workload: Workload,
  ...[experiment, { output: _, ...options }, restrictions]: Parameters<RunOnce>
): Promise<Map<OwnChecker, Baseline>> {
  const baselines = new Map<OwnChecker, Baseline>();
  const checker = [workload.checker].flat().map((one) =>
    reviewed(one, (report, again) => {
      baselines.set(one, { sentences: new Set(violationsOf(report).map(sentenceOf)), again });
      return [];
    }),
  );
  const { nemesis: __, ...trial } = planTrial(experiment, undefined, []);
  let directory: string | undefined;
  await runOnce(
    {
      ...trial,
      makeEnvironment: (given) =>
        experiment.makeEnvironment({ ...given, directory: (directory = given.directory) }),
      workload: { ...workload, generator: [], checker },
      timeLimitSeconds: CONTROL_SECONDS,
      quietMs: 0,
    },
    { ...options, keepData: false },
    { ...restrictions, remarks: [], isTrial: true },
  ).catch(() => undefined);
  if (directory !== undefined) await rm(directory, { recursive: true, force: true });
  return baselines;
}

/** The checker without the violations of its baseline. */
function discounting(checker: OwnChecker, baseline: Baseline | undefined): OwnChecker {
  if (baseline === undefined || baseline.sentences.size === 0) return checker;
  const { sentences: before } = baseline;
  return reviewed(checker, async (report) => {
    const violations = violationsOf(report);
    if (violations.length === 0) return report;
    // By now the state holds this run's writes too. A sentence that has changed with them, such as a total, cannot be discounted.
    const after = new Set(violationsOf(await baseline.again()).map(sentenceOf));
    if ([...before].some((sentence) => !after.has(sentence))) return UNDECIDED;
    const fresh = violations.filter((violation) => !before.has(sentenceOf(violation)));
    if (fresh.length > 0) return fresh;
    // A checker that lists only its first violations would not have shown a new one.
    return after.size > before.size ? [] : UNDECIDED;
  });
}

/** It lacks `isViolated`, whose answer could not be reviewed. */
function reviewed(checker: OwnChecker, review: Review): OwnChecker {
  if (typeof checker === 'function') {
    const judge: CheckerFunction = async (operations) =>
      await review(await checker(structuredClone(operations)), () => checker(structuredClone(operations)));
    return Object.defineProperty(judge, 'name', { value: checker.name });
  }
  const start: Checker<ReportedResult>['start'] = (options) => {
    const check = checker.start(options);
    const events: HistoryEvent[] = [];
    const again = async (): Promise<Report> => {
      const other = checker.start(options);
      for (const event of events) other.observe(event);
      return await other.finish();
    };
    return {
      observe(event) {
        events.push(event);
        check.observe(event);
      },
      async finish() {
        const report = await review(await check.finish(), again);
        return 'verdict' in report
          ? report
          : { verdict: report.length > 0 ? 'invalid' : 'valid', violations: report };
      },
    };
  };
  return { name: checker.name, ...(checker.model !== undefined && { model: checker.model }), start };
}

function violationsOf(report: Report): readonly ReportedViolation[] {
  if (!('verdict' in report)) return report;
  const { verdict, violations = [] } = report;
  return verdict === 'invalid' && violations.length === 0 ? ['The checker found a violation.'] : violations;
}

function sentenceOf(violation: ReportedViolation): string {
  return typeof violation === 'string' ? violation : violation.sentence;
}

function withNumbersFrom(offset: number, generator: OperationGenerator): OperationGenerator {
  return {
    start(setting) {
      const source = startGenerator(generator, setting);
      return {
        ...source,
        next: (context) => source.next({ ...context, unique: () => offset + context.unique() }),
      };
    },
  };
}
