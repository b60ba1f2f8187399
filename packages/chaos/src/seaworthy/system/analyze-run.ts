import { analyzeFolder, type AnalyzeOptions } from '../../runner/run/storing/analyze.ts';
import type { RunFolder } from '../../runner/run/storing/run-folder.ts';
import type { ExperimentRecord, Results } from '../../runner/verdict/results.ts';
import { SEAWORTHY_CHECKS } from './seaworthy-checks.ts';

/**
 * Checks a stored run again. The run's folder is all that is needed, unless the test defined its own workload. Throws a
 * `ChaosError`.
 */
export async function analyzeRun(
  folder: RunFolder,
  options: AnalyzeOptions = {},
): Promise<{ experiment: ExperimentRecord; results: Results }> {
  return await analyzeFolder(folder, options, SEAWORTHY_CHECKS);
}
