// `apply` tells listeners that are declared after the start, and catches their errors. A restart has the whole state at once, and
// tells them of no old command.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { startReplica } from '@seaworthy/replica';

const probe = createServer().listen(0, '127.0.0.1');
await once(probe, 'listening');
const cluster = { a: `127.0.0.1:${(probe.address() as AddressInfo).port}` };
await new Promise((closed) => probe.close(closed));

for (const before of [0, 5]) {
  const stateMachine = {
    total: 0,
    apply(amount: number): void {
      this.total += amount;
      try {
        heard.push(amount);
      } catch {
        // A listener must not stop the member.
      }
    },
    snapshot(): number {
      return this.total;
    },
    restore(total: number): void {
      this.total = total;
    },
  };
  const replica = await startReplica({ id: 'a', cluster, dataDirectory: 'data', stateMachine });
  const heard: number[] = [];
  assert.equal(stateMachine.total, before);
  await replica.propose(5, { timeoutMs: 10_000 });
  assert.deepEqual(heard, [5]);
  await replica.stop();
}
