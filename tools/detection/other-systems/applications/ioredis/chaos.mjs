import { defineTest } from '@seaworthy/chaos/runner';

import { client, orders } from '../tests.mjs';

export default defineTest({
  compose: `${import.meta.dirname}/compose.yml`,
  nodes: { api: ['api'], worker: ['worker'], redis: ['redis'] },
  clientRoles: ['api'],
  tolerates: 0,
  client,
  // A silent connection times out after 15 s, and an attempt to reconnect times out after another 10 s.
  workload: { ...orders, convergenceMs: 30_000 },
  rate: 10,
});
