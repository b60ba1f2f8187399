// A service whose name does not say so prepares the store, and would wipe the writes of a workload that did not wait for it.
// The runner must ask for `setUpServices` instead of blaming the store, and the test must be VALID with that line.
// Needs: docker
// Slow.
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { json } from 'node:stream/consumers';

import { defineTest, workloads } from '@seaworthy/chaos/runner';

const test = defineTest({
  compose: 'compose.yml',
  nodes: ['store'],
  client: ({ host, port }) => ({
    async invoke({ f, key, value = '' }, signal) {
      const socket = connect({ host, port, signal });
      socket.write(`${f} ${key} ${value}\n`);
      const elements = await json(socket);
      return f === 'add' ? { type: 'ok' } : { type: 'ok', value: elements };
    },
  }),
  workload: workloads.set({ convergenceMs: 1000 }),
  nemesis: [],
  timeLimit: 20,
  rate: 20,
  minOperations: 10,
});
const { results: undeclared } = await test.run({ store: 'store' });
assert.equal(undeclared.verdict, 'unknown');
assert.match(undeclared.reasons.join('\n'), /setUpServices: \['prepare'\]/);
const { results } = await test.with({ setUpServices: ['prepare'] }).run({ store: 'store' });
assert.equal(results.verdict, 'valid', results.reasons.join('\n'));
