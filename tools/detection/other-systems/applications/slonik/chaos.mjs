import { defineTest } from '@seaworthy/chaos/runner';

import { client } from '../tests.mjs';

export default defineTest({
  compose: `${import.meta.dirname}/compose.yml`,
  nodes: { api: ['api'], postgres: ['postgres'] },
  clientRoles: ['api'],
  tolerates: 0,
  client,
  workload: 'set',
  rate: 50,
});
