import type { RunResult } from '../../../packages/chaos/src/seaworthy/simulation/plan.ts';
import { serveJobs } from '../../../packages/chaos/src/seaworthy/simulation/pool/serve-jobs.ts';
import { simulate } from '../../../packages/chaos/src/seaworthy/simulation/simulate.ts';
import { takeReached } from './probes.ts';

export interface MarkedResult extends RunResult {
  readonly reached: readonly number[];
}

serveJobs(async (plan, options): Promise<MarkedResult> => {
  takeReached();
  return { ...(await simulate(plan, options)), reached: takeReached() };
});
