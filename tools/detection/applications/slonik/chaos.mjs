import { defineTest } from '@seaworthy/chaos/runner';

import { client } from '../tests.mjs';

export default defineTest({
  compose: 'compose.yml',
  nodes: { api: ['api'], postgres: ['postgres'] },
  clientRoles: ['api'],
  client,
  workload: 'set',
  rate: 50,
});
