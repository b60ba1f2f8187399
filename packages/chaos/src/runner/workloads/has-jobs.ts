import { builtInOptions } from './built-in.ts';
import { transactionModelOf } from './resolve-workload.ts';
import { isDoneWhenAcknowledged, type Workload } from './workload.ts';

/** False if a write is known to be done when it is acknowledged, because the test says so, or a built-in workload demands it. */
export function hasJobs(workload: Workload): boolean {
  const { name, done, convergenceMs, isolation } = workload;
  if (done !== undefined) return !isDoneWhenAcknowledged(workload);
  const mayLag = convergenceMs !== undefined || name === 'kafka';
  const isStrict =
    builtInOptions(workload)?.['consistency'] === 'linearizable' ||
    (isolation === 'strict-serializable' && transactionModelOf(workload) !== undefined);
  return mayLag && !isStrict;
}
