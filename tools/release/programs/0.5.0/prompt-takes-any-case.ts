// The prompt of the command `seaworthy` takes commands in any case, and leaves keys and values as they are.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { startTestCluster } from '@seaworthy/kv-server/testing';

const cluster = await startTestCluster({ nodes: 1 });
const running = promisify(execFile)('seaworthy', ['--endpoints', cluster.endpoints.join(','), '--json']);
running.child.stdin?.end('SET Users/Ann Ahoy\nGet Users/Ann\n');
const lines = (await running).stdout.trim().split('\n');

assert.equal((JSON.parse(lines.at(-1) ?? '') as { value: string }).value, 'Ahoy');
assert.equal((await cluster.client.get('Users/Ann'))?.text, 'Ahoy');
await cluster.close();
