// `onEvent` may use the replica for the events that applying the log causes, also when the member restarts.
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

for (const start of ['first', 'second']) {
  const levels: number[] = [];
  const replica = await startReplica({
    id: 'a',
    cluster,
    dataDirectory: 'data',
    stateMachine: { ...counter(), level: 2 },
    onEvent(event): void {
      if (event.type === 'level') levels.push(replica.level);
    },
  });
  await replica.propose(1, { level: 2, timeoutMs: 10_000 });
  await replica.stop();
  assert.deepEqual(levels, [2], `at the ${start} start`);
}
