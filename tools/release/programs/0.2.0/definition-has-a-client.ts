// Under `--strict`, the `client` in the definition of a test is not `undefined`.
import assert from 'node:assert/strict';

import { defineTest, type ChaosTest, type Client } from '@seaworthy/chaos/runner';

const test: ChaosTest = defineTest({
  system: { name: 'store', ports: { http: 8080 }, command: () => ['store'] },
  client: () => ({ invoke: () => ({ type: 'ok' }) }),
  workload: 'set',
});

const client: Client | string | readonly string[] = test.definition.client;
assert.equal(typeof client, 'function');
