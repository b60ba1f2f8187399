// A server deletes its journal at each start. Shrinking its failed run keeps a kill, and drops the pauses.
// Slow.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';

import { readFaultPlan, shrinkFaults } from '@seaworthy/chaos';
import { defineSystem, defineTest, nemesis } from '@seaworthy/chaos/runner';

import { ask } from '../support/system.ts';

const server = [process.execPath, fileURLToPath(new URL('../support/server.mjs', import.meta.url))];
const test = defineTest({
  system: defineSystem({
    name: 'forgetful',
    ports: { http: 8080 },
    command: ({ host, ports }) => ['sh', '-c', 'rm -f journal; exec "$@"', 'sh', ...server, host, ports.http],
  }),
  client: (node) => ({
    invoke: async (operation, signal) => ({ type: 'ok', value: await ask(node, operation, signal) }),
  }),
  workload: 'register',
  env: 'local',
  nodes: 1,
  nemesis: ['pause', 'kill'],
  timeLimit: 15,
  rate: 30,
  seed: 1,
});

const { results, folder } = await test.run({ store: 'store' });
assert.equal(results.verdict, 'invalid');

const { file } = await shrinkFaults(folder, (plan) =>
  test
    .with({ seed: plan.seed, timeLimit: plan.timeLimitSeconds, nemesis: nemesis({ plan }) })
    .run({ store: 'store', stopAtFirstViolation: true }),
);
assert.ok(typeof file === 'string', 'the violation did not happen again');
const { faults } = await readFaultPlan(file);
assert.deepEqual(new Set(faults.map(({ action }) => action.kind)), new Set(['kill']));
