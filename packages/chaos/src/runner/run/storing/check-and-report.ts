import { messageOf } from '../../../errors.ts';
import { warn } from '../../../util/unknown-names.ts';
import { readJournal } from '../../environment/stdio/journal.ts';
import { completedOperation } from '../../history/completed-operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Reason } from '../../history/reason.ts';
import { readTroubles } from '../../history/troubles.ts';
import { excerptOf } from '../../report/excerpt.ts';
import { excerptMessages } from '../../report/message-excerpts.ts';
import { renderReport, type ReportInput } from '../../report/render-report.ts';
import { allChecks } from '../../verdict/all-checks.ts';
import { concludeRun } from '../../verdict/conclude-run.ts';
import type { HistoryCheck } from '../../verdict/history-check.ts';
import type { CheckLogs } from '../../verdict/invariants.ts';
import type { ClockSample, ExperimentRecord, Results } from '../../verdict/results.ts';
import { invariantsChecker, type RunChecker } from '../../verdict/store-checkers.ts';
import type { Workload } from '../../workloads/workload.ts';
import { remarkOnExceptions } from './logged-exceptions.ts';
import type { RunFolder } from './run-folder.ts';

export interface RunRecords {
  readonly experiment: ExperimentRecord;
  readonly workload: Workload | undefined;
  /** The check, which has already observed the whole history. */
  readonly check: HistoryCheck;
  /** The history, which is iterated several times. */
  readonly history: Iterable<HistoryEvent>;
  readonly clocks: readonly ClockSample[];
}

/** The checks that a particular system adds to those of the workload. */
export interface SystemChecks {
  readonly checkLogs?: CheckLogs | undefined;
  readonly runCheckers?: readonly RunChecker[] | undefined;
}

/** The reason that names an error in the results of a run. */
export function reasonOfFailure(error: unknown): Reason {
  return { code: 'run_failed', message: `the run failed: ${messageOf(error)}` };
}

/** Finishes the check of a run. Rejects with the error of a checker that has failed, unless a violation was found. */
export async function finishCheck(
  folder: RunFolder,
  records: RunRecords,
  { checkLogs, runCheckers = [] }: SystemChecks,
): Promise<Results> {
  const { experiment, check, history, clocks } = records;
  const { nodes, laterNodes = [], minOperations = 0, hasRaftLogs = true } = experiment;
  const { ending, stoppedAtSeconds, memory } = experiment;
  const { view } = check;
  const checks = await check.finishDespiteFailures();
  const rules = check.finishRules();
  const failures = [...check.failures];
  const allNodes = [...nodes, ...laterNodes];
  const logFiles = allNodes.map((node) => ({ node, path: folder.logFile(node) }));
  const logs = await (async () => await checkLogs?.(logFiles))().catch(
    (error: unknown) => void failures.push(error),
  );
  const concluded = concludeRun({
    view,
    checks,
    clocks,
    runErrors: [...failures.map(reasonOfFailure), ...readTroubles(experiment)],
    ending,
    rules,
    requirements: { nemeses: experiment.nemeses, minOperations },
    history,
    runCheckers: [invariantsChecker({ logs, hasRaftLogs, ending }), ...runCheckers],
    caveats: experiment.caveats ?? [],
    wasStopped: stoppedAtSeconds !== undefined,
  });
  if (concluded.verdict !== 'invalid' && failures.length > 0) throw failures[0];
  const isStopped = concluded.verdict === 'invalid' && stoppedAtSeconds !== undefined;
  const first = concluded.firstViolationSeconds ?? (isStopped ? stoppedAtSeconds : undefined);
  return {
    ...concluded,
    remarks: [...remarkOnExceptions(folder, allNodes, concluded), ...(concluded.remarks ?? [])],
    ...(first === undefined ? {} : { firstViolationSeconds: first }),
    ...(memory === undefined ? {} : { memory }),
  };
}

/**
 * Completes the folder of a run that has just ended. A run that had `errors` gets results only if it found a violation.
 * Otherwise this rejects with the last error, and the folder stays incomplete, so that not even `analyze` gives it a
 * verdict.
 */
export async function concludeAndStore(
  folder: RunFolder,
  records: RunRecords,
  checks: SystemChecks,
  errors: readonly unknown[],
): Promise<Results> {
  const complete = async (): Promise<void> => {
    await folder.writeJson('experiment', records.experiment);
    await folder.writeClocks(records.clocks);
  };
  // Complete the folder first, so that `analyze` can check the run even if a checker fails or is killed. A write error
  // is ignored here, because it will recur below.
  if (errors.length === 0) await complete().catch(() => undefined);
  const results = await finishCheck(folder, records, checks).catch((error: unknown) => {
    throw errors.at(-1) ?? error;
  });
  if (errors.length > 0 && results.verdict !== 'invalid') throw errors.at(-1);
  try {
    await complete();
    await storeResults(folder, records, results);
  } catch (error) {
    if (results.verdict !== 'invalid') throw error;
    warn(`the results of ${folder.path} are not completely stored: ${messageOf(error)}`);
  }
  return results;
}

/** Writes `results.json` and the report. */
export async function storeResults(folder: RunFolder, records: RunRecords, results: Results): Promise<void> {
  const { experiment, workload, check, history } = records;
  await folder.writeJson('results', results);
  const checks = allChecks(results);
  const drawn = checks.flatMap(({ violations, allowed = [] }) => [...violations, ...allowed]);
  const excerpt = excerptOf(history, { bytes: folder.history().bytes, last: check.view.last }, drawn);
  const allNodes = [...experiment.nodes, ...(experiment.laterNodes ?? [])];
  const existing = await folder.logNames();
  // A node that logged nothing may have no file, and the report must not link to it.
  const names = [...new Set([...allNodes, ...existing])].filter((node) => existing.includes(node));
  const logPaths = names.map((node) => ({ node, path: folder.logPath(node) }));
  const logFiles = names.map((node) => ({ node, file: folder.logFile(node) }));
  const describe = describerOf(workload);
  const messages =
    results.messages && (await excerptMessages(readJournal(folder.path), excerpt.history, checks));
  await folder.writeReport(
    renderReport({ experiment, results, ...excerpt, logs: logPaths, logFiles, describe, messages }),
  );
}

/**
 * A label does not affect the verdict, so a `describe` that fails causes only a warning, and the report is still
 * written.
 */
function describerOf(workload: Workload | undefined): ReportInput['describe'] {
  if (workload?.describe === undefined) return undefined;
  let hasWarned = false;
  return ({ invoke, completion = invoke }) => {
    try {
      const text: unknown = workload.describe?.(completedOperation(invoke, completion));
      if (typeof text === 'string') return text;
      throw new TypeError('it returned no string');
    } catch (error) {
      if (!hasWarned) warn(`describe() of the workload ${workload.name} failed: ${messageOf(error)}`);
      hasWarned = true;
      return '';
    }
  };
}
