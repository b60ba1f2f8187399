import type { RunResult } from '../../src/sim-store/plan.ts';
import { serveJobs } from '../../src/sim-store/pool/serve-jobs.ts';
import { simulate } from '../../src/sim-store/simulate.ts';
import { takeReached } from './probes.ts';

export interface MarkedResult extends RunResult {
  readonly reached: readonly number[];
}

serveJobs(async (plan, options): Promise<MarkedResult> => {
  takeReached();
  return { ...(await simulate(plan, options)), reached: takeReached() };
});
