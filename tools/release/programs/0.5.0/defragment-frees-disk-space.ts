// A store that has shrunk frees its disk space when it is defragmented through etcd's API, and keeps its other keys
// over a restart.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { connect } from '@seaworthy/client';
import { startServer } from '@seaworthy/kv-server';

const MIB = 1_048_576;
const VALUES = 40;

function bytesOnDisk(): number {
  return readdirSync('data', { recursive: true, encoding: 'utf8' })
    .map((name) => statSync(join('data', name), { throwIfNoEntry: false })?.size ?? 0)
    .reduce((sum, size) => sum + size, 0);
}

const options = { nodeId: 'n1', dataDirectory: 'data', segmentBytes: MIB, preallocateBytes: MIB };
const server = await startServer(options);
await server.ready();
const client = await connect({ endpoints: [server.clientUrl], timeoutMs: 30_000 });
await client.put('kept', 'ahoy');
for (let number = 0; number < VALUES; number++) await client.put(`large/${number}`, randomBytes(MIB / 2));
const before = bytesOnDisk();

const { revision } = await client.deleteRange({ prefix: 'large/' });
await client.compact(revision);
const answer = await fetch(`${server.clientUrl}/v3/maintenance/defragment`, { method: 'POST', body: '{}' });
assert.equal(answer.status, 200);
await client.close();
await server.stop();
assert.ok(bytesOnDisk() < before / 2, `${bytesOnDisk()} of ${before} bytes are left`);

const restarted = await startServer(options);
await restarted.ready();
const reader = await connect({ endpoints: [restarted.clientUrl], timeoutMs: 30_000 });
assert.equal((await reader.get('kept'))?.text, 'ahoy');
assert.equal(await reader.count({ prefix: 'large/' }), 0);
await reader.close();
await restarted.stop();
