// Without the option `replay`, a restart compares its replay with a stored digest. A replay that matches is the only
// one. A deployment that adds a field to the state gets a second replay, and keeps every command.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { startReplica } from '@seaworthy/replica';

const probe = createServer().listen(0, '127.0.0.1');
await once(probe, 'listening');
const cluster = { a: `127.0.0.1:${(probe.address() as AddressInfo).port}` };
await new Promise((closed) => probe.close(closed));

interface State {
  total: number;
  orders?: number;
}

async function serve(countsOrders: boolean): Promise<{ state: State; warnings: string[] }> {
  const warnings: string[] = [];
  const till = {
    state: { total: 0 } as State,
    apply(amount: number): number {
      if (countsOrders) this.state.orders = (this.state.orders ?? 0) + 1;
      return (this.state.total += amount);
    },
    snapshot(): State {
      return this.state;
    },
    restore(state: State): void {
      this.state = state;
    },
  };
  const replica = await startReplica({
    id: 'a',
    cluster,
    dataDirectory: 'data',
    stateMachine: till,
    onEvent: (event) => void (event.type === 'warning' && warnings.push(event.code)),
  });
  await replica.propose(10, { timeoutMs: 10_000 });
  const state = await replica.read((machine) => ({ ...machine.state }));
  await replica.stop();
  return { state, warnings: warnings.filter((code) => code.startsWith('replay_')) };
}

assert.deepEqual(await serve(false), { state: { total: 10 }, warnings: [] });
assert.deepEqual(await serve(false), { state: { total: 20 }, warnings: [] });
assert.deepEqual(await serve(true), { state: { total: 30, orders: 3 }, warnings: ['replay_postponed'] });
assert.deepEqual(await serve(true), { state: { total: 40, orders: 4 }, warnings: [] });
