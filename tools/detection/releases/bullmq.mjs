import { workloads } from '@seaworthy/chaos/runner';

import { appTest, redis } from './app-test.mjs';

// BullMQ takes up to a minute and a half to retry the job of a worker that crashed.
export default appTest('bullmq', { database: redis, workload: workloads.set({ convergenceMs: 100_000 }) });
