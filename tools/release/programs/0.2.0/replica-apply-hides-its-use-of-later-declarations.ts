// A state machine may use what its program declares after `await startReplica(…)` where `apply` itself would not throw: in
// a `try` block, an async function or a microtask. A restart neither loses commands nor ends the process.
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { startReplica } from '@seaworthy/replica';

const probe = createServer().listen(0, '127.0.0.1');
await once(probe, 'listening');
const cluster = { a: `127.0.0.1:${(probe.address() as AddressInfo).port}` };
await new Promise((closed) => probe.close(closed));

process.on('unhandledRejection', (reason) => {
  console.error(reason);
  process.exit(1);
});

async function serve(style: string): Promise<number> {
  async function notify(): Promise<void> {
    changes.emit('change');
    await Promise.resolve();
  }
  const till = {
    total: 0,
    apply(count: number): number | string {
      if (style === 'async') void notify();
      if (style === 'microtask') queueMicrotask(() => changes.emit('change'));
      try {
        return (this.total += count * (style === 'caught' ? prices.unit : 10));
      } catch {
        return 'bad command';
      }
    },
    snapshot(): number {
      return this.total;
    },
    restore(total: number): void {
      this.total = total;
    },
  };
  const replica = await startReplica({ id: 'a', cluster, dataDirectory: style, stateMachine: till });
  const changes = new EventEmitter();
  const prices = { unit: 10 };
  await replica.propose(1, { timeoutMs: 10_000 });
  const total = await replica.read((machine) => machine.total);
  await replica.stop();
  return total;
}

for (const style of ['caught', 'async', 'microtask'])
  for (const total of [10, 20]) assert.equal(await serve(style), total, style);
