// When `startReplica` resolves, the state machine has every command with which the member stopped, each applied once.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { startReplica } from '@seaworthy/replica';

const probe = createServer().listen(0, '127.0.0.1');
await once(probe, 'listening');
const cluster = { a: `127.0.0.1:${(probe.address() as AddressInfo).port}` };
await new Promise((closed) => probe.close(closed));

const counter = () => ({
  total: 0,
  apply(amount: number): number {
    return (this.total += amount);
  },
  snapshot(): number {
    return this.total;
  },
  restore(total: number): void {
    this.total = total;
  },
});

for (const before of [0, 5, 10]) {
  const stateMachine = counter();
  const replica = await startReplica({ id: 'a', cluster, dataDirectory: 'data', stateMachine });
  assert.equal(stateMachine.total, before);
  assert.equal(replica.stateMachine.total, before);
  await replica.propose(5, { timeoutMs: 10_000 });
  await replica.stop();
}
