// An ordinary test kills a server between two of its own requests.
import assert from 'node:assert/strict';

import { startSystem, type Operation } from '@seaworthy/chaos/runner';

import { ask, system } from '../0.2.0/support/system.ts';

const running = await startSystem({ system, env: 'local', nodes: 1 });
const send = (operation: Operation) => ask(running.node('n1'), operation, AbortSignal.timeout(30_000));
try {
  await send({ f: 'write', key: 'colour', value: 'red' });
  await running.inject('kill', 'n1');
  await assert.rejects(send({ f: 'read', key: 'colour' }));
  await running.heal();
  assert.equal(await send({ f: 'read', key: 'colour' }), 'red');
} finally {
  await running.stop();
}
