// `apply` refuses by throwing and catching. A rare command after many refusals uses a constant that is declared after the start.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { startReplica } from '@seaworthy/replica';

const probe = createServer().listen(0, '127.0.0.1');
await once(probe, 'listening');
const cluster = { a: `127.0.0.1:${(probe.address() as AddressInfo).port}` };
await new Promise((closed) => probe.close(closed));

for (const orders of [[...Array<number>(500).fill(0), 3], []]) {
  const stateMachine = {
    total: 0,
    apply(count: number): boolean {
      try {
        assert.ok(count > 0, 'an empty order');
        this.total += count * prices.unit;
        return true;
      } catch {
        return false;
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
  const prices = { unit: 10 };
  await Promise.all(orders.map((count) => replica.propose(count, { timeoutMs: 30_000 })));
  assert.equal(await replica.read(({ total }) => total), 30);
  await replica.stop();
}
