// A binary state machine that keeps a file may use a variable that is set after `await startReplica(…)`. No command is
// in the file twice after a restart.
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { appendFileSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createServer, type AddressInfo } from 'node:net';

import { startReplica, type BinaryStateMachine } from '@seaworthy/replica';

const probe = createServer().listen(0, '127.0.0.1');
await once(probe, 'listening');
const cluster = { a: `127.0.0.1:${(probe.address() as AddressInfo).port}` };
await new Promise((closed) => probe.close(closed));

async function serve(letter: string): Promise<string> {
  let changes: EventEmitter | undefined = undefined;
  const stateMachine = (): BinaryStateMachine<boolean> => {
    appendFileSync('letters', '');
    return {
      apply: (entries) =>
        entries.map(({ data }) => {
          appendFileSync('letters', data);
          return changes!.emit('change');
        }),
      snapshot: () => readFileSync('letters'),
      restore: (chunks) => writeFile('letters', chunks),
    };
  };
  const replica = await startReplica({ id: 'a', cluster, dataDirectory: 'data', stateMachine });
  changes = new EventEmitter();
  await replica.propose(Buffer.from(letter), { timeoutMs: 10_000 });
  await replica.stop();
  return readFileSync('letters', 'utf8');
}

assert.equal(await serve('a'), 'a');
assert.equal(await serve('b'), 'ab');
assert.equal(await serve('c'), 'abc');
