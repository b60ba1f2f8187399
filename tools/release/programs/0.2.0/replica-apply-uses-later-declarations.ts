// A state machine may use what its program declares after `await startReplica(…)`, also when the member restarts.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { startReplica } from '@seaworthy/replica';

const probe = createServer().listen(0, '127.0.0.1');
await once(probe, 'listening');
const cluster = { a: `127.0.0.1:${(probe.address() as AddressInfo).port}` };
await new Promise((closed) => probe.close(closed));

async function serve(entry: string): Promise<string[]> {
  const journal = {
    entries: [] as string[],
    apply(text: string): number {
      this.entries.push(text);
      announce(this.entries);
      return this.entries.length;
    },
    snapshot(): string[] {
      return this.entries;
    },
    restore(entries: string[]): void {
      this.entries = entries;
      announce(entries);
    },
  };
  const replica = await startReplica({ id: 'a', cluster, dataDirectory: 'data', stateMachine: journal });
  let shown: string[] = [];
  const announce = (entries: string[]): void => {
    assert.equal(replica.level, 1);
    shown = [...entries];
  };
  await replica.propose(entry, { timeoutMs: 10_000 });
  await replica.stop();
  return shown;
}

assert.deepEqual(await serve('one'), ['one']);
assert.deepEqual(await serve('two'), ['one', 'two']);
assert.deepEqual(await serve('three'), ['one', 'two', 'three']);
