// A test may start its replicas on a clock that it advances only afterwards.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { VirtualClock } from '@seaworthy/core/testing';
import { startReplica } from '@seaworthy/replica';

const probes = [0, 1].map(() => createServer().listen(0, '127.0.0.1'));
await Promise.all(probes.map((probe) => once(probe, 'listening')));
const [a, b] = probes.map((probe) => `127.0.0.1:${(probe.address() as AddressInfo).port}`) as [
  string,
  string,
];
await Promise.all(probes.map((probe) => new Promise((closed) => probe.close(closed))));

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

for (const expected of [1, 2]) {
  const clock = new VirtualClock();
  const start = (id: string) =>
    startReplica({ id, cluster: { a, b }, dataDirectory: id, stateMachine: counter, clock });
  const stuck = setTimeout(() => assert.fail('the start waits for the clock'), 10_000);
  const [first, second] = await Promise.all([start('a'), start('b')]);
  clearTimeout(stuck);
  const ticking = setInterval(() => clock.advance(10), 5);
  assert.equal(await first.propose(1, { timeoutMs: 60_000 }), expected);
  await Promise.all([first.stop(), second.stop()]);
  clearInterval(ticking);
}
