import { existsSync } from 'node:fs';

import type { IsolationLevelName } from '@seaworthy/porcupine';
import { z } from 'zod';

import { ChaosError, HistoryFormatError } from '../../../errors.ts';
import type { LogPatterns } from '../../environment/logs/log-patterns.ts';
import { hasReason, TRUNCATED } from '../../history/reason.ts';
import { finalState } from '../../history/schema.ts';
import { readTroubles, storeTroubles } from '../../history/troubles.ts';
import { refuseOtherCheckers, STORED_REASON_CODES, upgradeRecord } from '../../history/upgrade.ts';
import { HistoryCheck } from '../../verdict/history-check.ts';
import type { ExperimentRecord, Results } from '../../verdict/results.ts';
import { parseIsolation } from '../../workloads/options.ts';
import type { WorkloadDefinition } from '../../workloads/workload.ts';
import { finishCheck, storeResults, type RunRecords, type SystemChecks } from './check-and-report.ts';
import { keepOtherResults, remarkOnOtherResults } from './earlier-results.ts';
import { atIsolation, workloadOfRecord } from './recorded-workload.ts';
import type { RunFolder } from './run-folder.ts';
import { searchStoredLogs } from './search-stored-logs.ts';

export interface AnalyzeOptions {
  readonly timeLimitMs?: number | undefined;
  /** The workload of the run, if the test defined it. Its checkers may have changed since. */
  readonly workload?: WorkloadDefinition | undefined;
  /** Searches the stored logs for these patterns instead of the run's own. */
  readonly logs?: LogPatterns | undefined;
  /** Judges a run of `list-append`, `rw-register` or `bank` at this isolation level instead of the run's own level. */
  readonly isolation?: IsolationLevelName | undefined;
}

const text = z.string();

const experimentRecord = z.looseObject({
  name: text,
  system: text,
  environment: text,
  environmentDescription: text,
  nodes: z.array(text),
  workload: text,
  model: z.enum(['kv', 'register']),
  workloadOptions: z.record(text, z.json()).optional(),
  isOwnWorkload: z.boolean().optional(),
  leftOut: z.array(z.object({ kind: text, reason: text, neverApplies: z.boolean().optional() })).optional(),
  hasLeader: z.boolean().optional(),
  stoppedAtSeconds: z.number().optional(),
  memory: z
    .object({
      peakRssBytes: z.number(),
      samples: z.array(z.object({ time: z.number(), rssBytes: z.number(), heapBytes: z.number() })),
    })
    .optional(),
  besides: z.array(text).optional(),
  nemeses: z.array(text),
  demandsEveryKind: z.boolean().optional(),
  // A test in JavaScript may give these as text, or no seed.
  seed: z.coerce.number().optional(),
  timeLimitSeconds: z.coerce.number(),
  concurrency: z.coerce.number(),
  ratePerSecond: z.coerce.number(),
  startedAt: text,
  version: text,
  operationTimeoutMs: z.number().optional(),
  minOperations: z.number().optional(),
  hasRaftLogs: z.boolean().optional(),
  areLogsUnchecked: z.boolean().optional(),
  troubles: z.array(text).optional(),
  troubleCodes: z.array(z.enum(STORED_REASON_CODES)).optional(),
  afterOutage: text.optional(),
  caveats: z.array(text).optional(),
  aids: z.array(text).optional(),
  command: text.optional(),
  laterNodes: z.array(text).optional(),
  ending: finalState.optional(),
});

const clockSample = z.object({
  node: text,
  time: z.number(),
  wallOffsetMs: z.number(),
  monotonicOffsetMs: z.number(),
});

/** The general part of the public `analyzeRun`, which documents it. */
export async function analyzeFolder(
  folder: RunFolder,
  options: AnalyzeOptions,
  checks: SystemChecks,
): Promise<{ experiment: ExperimentRecord; results: Results }> {
  const { records, results: found } = await checkFolder(folder, options, checks);
  if (records.check.view.run === undefined && options.workload === undefined)
    await refuseOtherCheckers(folder.file('results'), found.checks);
  // Do not overwrite the stored results of a truncated history. They may be all that is left of the missing events.
  const isStored = !hasReason(found.causes, 'truncated');
  if (isStored) await keepOtherResults(folder, found.verdict);
  const changes = await remarkOnOtherResults(folder, found.verdict);
  const results = { ...found, remarks: [...changes, ...(found.remarks ?? [])] };
  if (isStored) await storeResults(folder, records, results);
  return { experiment: records.experiment, results };
}

/** Judges a stored run, and writes nothing. */
export async function checkFolder(
  folder: RunFolder,
  options: AnalyzeOptions,
  checks: SystemChecks,
): Promise<{ records: RunRecords; results: Results }> {
  const json = await folder.readText('experiment');
  const experiment = parse(folder, 'experiment', experimentRecord, json) as ExperimentRecord;
  // The clocks file marks a finished run, because it is written after the run's problems (`troubles`). Without these
  // problems, the verdict could wrongly be `valid`.
  if (!existsSync(folder.file('clocks'))) {
    const hasModel = experiment.workload === experiment.model || experiment.workloadOptions === undefined;
    const advice = `; \`seaworthy-chaos check ${folder.file('history')} --model ${experiment.model}\` checks only its history`;
    throw new ChaosError(
      'bad_run_folder',
      `the run in ${folder.path} did not finish, so it has no verdict${hasModel && experiment.isOwnWorkload !== true ? advice : ''}`,
    );
  }
  const level = parseIsolation(options.isolation);
  const recorded = workloadOfRecord(experiment, options.workload);
  const workload = level === undefined ? recorded : atIsolation(recorded, level, 'isolation');
  const samples = (await folder.readText('clocks')).split('\n').filter((line) => line !== '');
  const clocks = samples.map((line) => parse(folder, 'clocks', clockSample, line));
  const check = HistoryCheck.of(workload, { timeLimitMs: options.timeLimitMs }, experiment.besides);
  const history = { [Symbol.iterator]: () => folder.history().validated()[Symbol.iterator]() };
  for (const event of history) check.observe(event);
  if (Object.keys(check.view.operations().byFunction).length === 0 && !existsSync(folder.file('keys')))
    throw new HistoryFormatError(1, 'at least one event of a client process', 'none');
  if (options.logs !== undefined) await searchStoredLogs(folder, experiment, options.logs, check.view);
  const { events, last, faults, end } = check.view;
  const upgraded = upgradeRecord(experiment, faults.all, end);
  const runErrors = [...(events.all > last.index ? [] : [TRUNCATED]), ...readTroubles(upgraded)];
  const records = { experiment, workload, check, history, clocks };
  const results = await finishCheck(
    folder,
    { ...records, experiment: { ...upgraded, ...storeTroubles(runErrors) } },
    experiment.areLogsUnchecked === true ? { ...checks, checkLogs: undefined } : checks,
  );
  return { records, results };
}

function parse<T>(folder: RunFolder, name: 'experiment' | 'clocks', schema: z.ZodType<T>, json: string): T {
  try {
    return schema.parse(JSON.parse(json));
  } catch (cause) {
    const [issue] = cause instanceof z.ZodError ? cause.issues : [];
    const why = issue === undefined ? 'it is not JSON' : `${issue.path.join('.')}: ${issue.message}`;
    throw new ChaosError('bad_run_folder', `${folder.file(name)} has an invalid format: ${why}`, { cause });
  }
}
