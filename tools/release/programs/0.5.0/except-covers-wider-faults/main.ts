// A test excludes `power-loss`, so no other fault may cut the power either, however much time the run has left.
// Slow.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';

import { defineTest, nemesis, type Json } from '@seaworthy/chaos/runner';

const server = resolve('server.mjs');
const { results } = await defineTest({
  system: {
    name: 'unsynced',
    ports: { http: 8080 },
    command: ({ host, ports }) => [process.execPath, server, host, ports.http],
  },
  client: ({ url }) => ({
    async invoke(operation, signal) {
      const response = await fetch(url, { method: 'POST', body: JSON.stringify(operation), signal });
      return { type: 'ok', value: (await response.json()) as Json };
    },
  }),
  workload: 'register',
  nemesis: nemesis({ except: ['power-loss', 'clock', 'deployment'] }),
  env: 'local',
  nodes: 1,
  timeLimit: 70,
  rate: 30,
  seed: 1,
}).run({ store: 'store' });
assert.equal(results.verdict, 'valid', results.reasons.join('\n'));
