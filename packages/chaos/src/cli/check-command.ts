import { MODEL_NAMES, reportFullHeap } from '@seaworthy/porcupine/internal';

import { exitCodeOf } from '../runner/run/exit-codes.ts';
import { checkOutputFile } from '../util/output-file.ts';
import { checkForeignHistory } from './check/check-foreign-history.ts';
import { checkModel } from './check/check-model.ts';
import { checkRunHistory, findObstacle, findRun } from './check/check-run-history.ts';
import { HistorySource } from './check/history-source.ts';
import { chooseModel, type ChosenModel } from './check/models.ts';
import type { CheckCommandOptions } from './check/options.ts';
import { outcomeOfReport, withAdvice, type Outcome } from './check/outcome.ts';

/**
 * Checks a history from a file, or from the standard input for `-`; returns the exit code.
 *
 * @throws {ChaosError} when a file cannot be read or written, or holds no history.
 */
export async function checkCommand(file: string, options: CheckCommandOptions): Promise<number> {
  const chosen = chooseModel(options);
  checkOutputFile(options.html, 'visualization');
  const source = new HistorySource(file, options.signal);
  const outcome = await checkSource(source, chosen, options)
    .catch((error: unknown) => outcomeOfReport(reportFullHeap(error)))
    .finally(() => source.close());
  if (outcome === undefined) options.print('UNKNOWN: interrupted before the history was read');
  else options.print(escapeControls(options.json ? JSON.stringify(outcome.json, null, 2) : outcome.text));
  return exitCodeOf(outcome?.verdict ?? 'unknown');
}

async function checkSource(
  source: HistorySource,
  chosen: ChosenModel,
  given: CheckCommandOptions,
): Promise<Outcome | undefined> {
  const options = { ...given, model: chosen.name };
  const run = await findRun(source, options);
  // For the history of another tool, Maelstrom's workload names are aliases of our models. In a history that the runner
  // has recorded, they name workloads in their own right.
  if (run !== undefined && given.model !== chosen.name && findObstacle(run, given) === undefined)
    return await checkRunHistory(source, run, { ...chosen, options: {} }, options);
  if (run === undefined) return await checkOperations(source, chosen, options);
  const obstacle = findObstacle(run, options);
  if (obstacle === undefined) return await checkRunHistory(source, run, chosen, options);
  const outcome = await checkOperations(source, chosen, options);
  return outcome && withAdvice(outcome, `This is not the verdict of the run: ${obstacle}.`);
}

/** Judges the operations alone, without the rules of a run. */
async function checkOperations(
  source: HistorySource,
  chosen: ChosenModel,
  options: CheckCommandOptions,
): Promise<Outcome | undefined> {
  const { consistency, delivery } = chosen.options;
  const isPlainModel = MODEL_NAMES.includes(chosen.name) && (consistency ?? delivery) === undefined;
  if (isPlainModel) return await checkModel(source, options);
  if (consistency !== 'linearizable') return await checkForeignHistory(source, chosen, options);
  // A linearizable workload is checked for both convergence and linearizability. The model reads the history again by
  // itself, because it understands drain operations and can draw a picture.
  const converged = await checkForeignHistory(source, chosen, options, { keep: true });
  const linearizable = await checkModel(source, options);
  return linearizable?.verdict === 'invalid' || converged?.verdict === 'valid' ? linearizable : converged;
}

/**
 * Escapes control characters, so that a history cannot send commands to the terminal. JSON escapes are used, because
 * they suit both the text output and the JSON output.
 */
function escapeControls(text: string): string {
  return text.replace(/[^\P{Cc}\n]/gu, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
