import type { Reason } from '../history/reason.ts';
import { storeTroubles } from '../history/troubles.ts';
import type { ExperimentRecord, Results } from '../verdict/results.ts';
import type { Workload } from '../workloads/workload.ts';
import { storedOutcome, type RunOutcome } from './run-experiment.ts';
import { checkFolder } from './storing/analyze.ts';
import { reasonOfFailure, storeResults, type SystemChecks } from './storing/check-and-report.ts';
import { RunFolder } from './storing/run-folder.ts';

const NOT_STORED: Reason = {
  code: 'violation',
  message: 'the run found a violation, but the part of its history that was stored does not show it',
};

/** Completes the folder of a run whose process ended after it had found a violation. `why` says how it ended. */
export async function recoverRun(
  { directory, why }: { readonly directory: string; readonly why: string },
  workload: Workload | undefined,
  checks: SystemChecks,
): Promise<RunOutcome> {
  const folder = new RunFolder(directory);
  const record = JSON.parse(await folder.readText('experiment')) as ExperimentRecord;
  const troubles = storeTroubles([reasonOfFailure(why)]);
  await folder.writeJson('experiment', { ...record, ...troubles, areLogsUnchecked: true });
  await folder.writeClocks([]);
  const { records, results: found } = await checkFolder(folder, { workload }, checks);
  const causes = [NOT_STORED, ...(found.causes ?? [])];
  const results: Results =
    found.verdict === 'invalid'
      ? found
      : { ...found, verdict: 'invalid', causes, reasons: causes.map(({ message }) => message) };
  await storeResults(folder, records, results);
  return storedOutcome(directory, { experiment: records.experiment, results });
}
