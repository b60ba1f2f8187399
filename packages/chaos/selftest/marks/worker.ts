import type { RunResult } from '../../src/seaworthy/simulation/plan.ts';
import { serveJobs } from '../../src/seaworthy/simulation/pool/serve-jobs.ts';
import { simulate } from '../../src/seaworthy/simulation/simulate.ts';
import { takeReached } from './probes.ts';

export interface MarkedResult extends RunResult {
  readonly reached: readonly number[];
}

serveJobs(async (plan, options): Promise<MarkedResult> => {
  takeReached();
  return { ...(await simulate(plan, options)), reached: takeReached() };
});
