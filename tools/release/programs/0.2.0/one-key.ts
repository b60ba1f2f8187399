// A test of a system that holds a single value asks for one key that is never replaced, so its client ignores the key.
import assert from 'node:assert/strict';

import { workloads } from '@seaworthy/chaos/runner';

import { ask, expectValid } from './support/system.ts';

const keys = new Set<string | undefined>();
await expectValid({
  workload: workloads.register({ keys: 1, operationsPerKey: 1_000_000 }),
  client: (node) => ({
    async invoke(operation, signal) {
      keys.add(operation.key);
      return { type: 'ok', value: await ask(node, { ...operation, key: 'setting' }, signal) };
    },
  }),
});
assert.equal(keys.size, 1);
