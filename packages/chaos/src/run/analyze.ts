import { existsSync } from 'node:fs';

import { z } from 'zod';

import { checkRun } from '../check/check-run.ts';
import { readNodeLog } from '../check/node-log.ts';
import type { ClockSample, ExperimentRecord, Results } from '../check/results.ts';
import { findFaults } from '../check/timeline.ts';
import type { HistoryEvent } from '../history/event.ts';
import { ChaosError } from '../errors.ts';
import { readHistoryFile, readHistoryFiles } from '../history/reader.ts';
import { renderReport } from '../report/render-report.ts';
import type { RunFolder } from './run-folder.ts';

export interface AnalyzeOptions {
  readonly timeLimitMs?: number | undefined;
}

export interface RunRecords {
  readonly experiment: ExperimentRecord;
  readonly history: readonly HistoryEvent[];
  readonly clocks: readonly ClockSample[];
}

/** Checks what a run left behind, and writes `results.json` and the report. */
export async function checkAndReport(
  folder: RunFolder,
  { experiment, history, clocks }: RunRecords,
  { timeLimitMs }: AnalyzeOptions = {},
): Promise<Results> {
  const { model, nodes, minOperations = 0, hasRaftLogs = true } = experiment;
  const { troubles = [], laterNodes = [], ending } = experiment;
  const nemeses = demandedKinds(experiment, history);
  const allNodes = [...nodes, ...laterNodes];
  const logs = await Promise.all(allNodes.map((node) => readNodeLog(node, folder.logFile(node))));
  const results = checkRun(
    { history, logs, clocks, model, demands: { nemeses, minOperations }, hasRaftLogs, troubles, ending },
    timeLimitMs === undefined ? {} : { timeLimitMs },
  );
  await folder.writeJson('results', results);
  const logPaths = allNodes.map((node) => ({ node, path: folder.logPath(node) }));
  await folder.writeReport(renderReport({ experiment, results, history, logs: logPaths }));
  return results;
}

/**
 * The fault kinds that must have taken effect. Older records do not say which were requested: there, only the
 * injected kinds count, or all of them if none was injected.
 */
function demandedKinds(experiment: ExperimentRecord, history: readonly HistoryEvent[]): readonly string[] {
  const { nemeses, demandsEveryKind = false } = experiment;
  if (demandsEveryKind) return nemeses;
  const { windows } = findFaults(history);
  const injected = windows.filter(({ status }) => status !== 'skipped').map(({ kind }) => kind);
  return injected.length === 0 ? nemeses : injected;
}

const text = z.string();
const whole = z.number().int();

const experimentRecord = z.looseObject({
  name: text,
  system: text,
  environment: text,
  environmentDescription: text,
  nodes: z.array(text),
  workload: text,
  model: z.enum(['kv', 'register']),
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
  troubles: z.array(text).optional(),
  command: text.optional(),
  laterNodes: z.array(text).optional(),
  ending: z
    .object({
      states: z.array(z.object({ node: text, member: text, applied: whole, hash: text })),
      missing: z.array(text),
    })
    .optional(),
});

const clockSample = z.object({
  node: text,
  time: z.number(),
  wallOffsetMs: z.number(),
  monotonicOffsetMs: z.number(),
});

/** Checks a stored run again, from its folder alone. Throws {@link ChaosError}. */
export async function analyzeRun(
  folder: RunFolder,
  options: AnalyzeOptions = {},
): Promise<{ experiment: ExperimentRecord; results: Results }> {
  const experiment = parse(folder, 'experiment', experimentRecord, await folder.readText('experiment'));
  // The clocks file is written after the run's problems (`troubles`), without which a verdict could be a
  // false `valid`.
  if (!existsSync(folder.file('clocks')))
    throw new ChaosError(
      'bad_run_folder',
      `the run in ${folder.path} did not finish, so it has no verdict; \`seaworthy-chaos check ${folder.file('history')} --model ${experiment.model}\` checks its history alone`,
    );
  const samples = (await folder.readText('clocks')).split('\n').filter((line) => line !== '');
  const clocks = samples.map((line) => parse(folder, 'clocks', clockSample, line));
  const [file, keysFile] = [folder.file('history'), folder.file('keys')];
  const history = existsSync(keysFile) ? await readHistoryFiles(file, keysFile) : await readHistoryFile(file);
  const evidence = { experiment: experiment as ExperimentRecord, history, clocks };
  return { experiment: evidence.experiment, results: await checkAndReport(folder, evidence, options) };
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
