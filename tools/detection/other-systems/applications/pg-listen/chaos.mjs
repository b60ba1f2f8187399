import { defineTest } from '@seaworthy/chaos/runner';

import { client, orders } from '../tests.mjs';

export default defineTest({
  compose: `${import.meta.dirname}/compose.yml`,
  nodes: { api: ['api'], worker: ['worker'], postgres: ['postgres'] },
  clientRoles: ['api'],
  client,
  // A silent connection is given up after 10 s, and so may be the first attempt to replace it.
  workload: { ...orders, convergenceMs: 30_000 },
  rate: 20,
});
