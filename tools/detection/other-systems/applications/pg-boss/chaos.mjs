import { defineTest, workloads } from '@seaworthy/chaos/runner';

import { client } from '../tests.mjs';

export default defineTest({
  compose: `${import.meta.dirname}/compose.yml`,
  nodes: { api: ['api'], worker: ['worker'], postgres: ['postgres'] },
  clientRoles: ['api'],
  tolerates: 0,
  client,
  // The job of a crashed worker must first expire, and then be found by the maintenance task.
  workload: workloads.set({ convergenceMs: 60_000 }),
  rate: 20,
});
