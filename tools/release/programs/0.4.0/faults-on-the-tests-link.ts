// A test connects to a shared system, and delays and resets its own connections to the server.
import assert from 'node:assert/strict';

import { connectSystem, faults, startSystem, type Operation } from '@seaworthy/chaos/runner';

import { ask, system } from '../0.2.0/support/system.ts';

const owner = await startSystem({ system, env: 'local', nodes: 1 });
try {
  const shared = await connectSystem(await owner.share());
  const send = (operation: Operation) => ask(shared.node('n1'), operation, AbortSignal.timeout(30_000));
  await send({ f: 'write', key: 'colour', value: 'red' });

  const latency = await shared.inject(faults.latency({ ms: 300 }), { from: 'n1', to: '@test' });
  const began = performance.now();
  assert.equal(await send({ f: 'read', key: 'colour' }), 'red');
  assert.ok(performance.now() - began > 250, 'the answer was not delayed');
  await latency.heal();

  await shared.inject('connection-reset', { between: ['@test', 'n1'] });
  await assert.rejects(send({ f: 'read', key: 'colour' }));
  await shared.heal();
  assert.equal(await send({ f: 'read', key: 'colour' }), 'red');
  await shared.stop();
} finally {
  await owner.stop();
}
