// The option `replay` says when a restart applies the log. Either way each command is applied once, also after a
// deployment that changes the state and the results.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { startReplica } from '@seaworthy/replica';

const probe = createServer().listen(0, '127.0.0.1');
await once(probe, 'listening');
const cluster = { a: `127.0.0.1:${(probe.address() as AddressInfo).port}` };
await new Promise((closed) => probe.close(closed));

for (const replay of ['before', 'after'] as const)
  for (const release of [1, 2, 3]) {
    let applied = 0;
    const warnings: string[] = [];
    const till = {
      total: 0,
      apply(count: number): string {
        applied++;
        this.total += count * (replay === 'after' ? prices.unit : 10);
        return `${this.total} in release ${release}`;
      },
      snapshot(): { total: number; release: number } {
        return { total: this.total, release };
      },
      restore({ total }: { total: number }): void {
        this.total = total;
      },
    };
    const replica = await startReplica({
      id: 'a',
      cluster,
      dataDirectory: replay,
      stateMachine: till,
      replay,
      onEvent: (event) => void (event.type === 'warning' && warnings.push(event.code)),
    });
    const prices = { unit: 10 };
    assert.equal(applied, replay === 'before' ? release - 1 : 0);
    assert.equal(await replica.propose(1, { timeoutMs: 10_000 }), `${10 * release} in release ${release}`);
    assert.equal(applied, release);
    assert.deepEqual(
      warnings.filter((code) => code.startsWith('replay_')),
      [],
    );
    await replica.stop();
  }
