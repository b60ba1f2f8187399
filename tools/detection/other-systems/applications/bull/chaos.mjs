import { defineTest } from '@seaworthy/chaos/runner';

import { client, orders } from '../tests.mjs';

export default defineTest({
  compose: `${import.meta.dirname}/compose.yml`,
  nodes: { api: ['api'], worker: ['worker'], redis: ['redis'] },
  clientRoles: ['api'],
  tolerates: 0,
  client,
  // Bull takes up to a minute and a half to retry the job of a worker that crashed.
  workload: { ...orders, convergenceMs: 100_000 },
  rate: 10,
});
