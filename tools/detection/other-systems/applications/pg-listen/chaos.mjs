import { defineTest } from '@seaworthy/chaos/runner';

import { client, orders } from '../tests.mjs';

export default defineTest({
  compose: `${import.meta.dirname}/compose.yml`,
  nodes: { api: ['api'], worker: ['worker'], postgres: ['postgres'] },
  clientRoles: ['api'],
  tolerates: 0,
  client,
  // A silent connection times out after 10 s, and the first attempt to reconnect may take another 10 s to time out.
  workload: { ...orders, convergenceMs: 30_000 },
  rate: 20,
});
