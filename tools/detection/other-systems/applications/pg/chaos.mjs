import { defineTest } from '@seaworthy/chaos/runner';

import { client, orders } from '../tests.mjs';

export default defineTest({
  compose: `${import.meta.dirname}/compose.yml`,
  nodes: { api: ['api'], worker: ['worker'], postgres: ['postgres'] },
  clientRoles: ['api'],
  tolerates: 0,
  client,
  // The orders that a lost worker has locked are released after 10 s, and a silent connection also times out after 10
  // s.
  workload: { ...orders, convergenceMs: 30_000 },
  rate: 20,
});
