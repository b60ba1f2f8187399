// A client in Deno may connect only to the name of its server.
// Needs: deno.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';

import { startServer } from '@seaworthy/kv-server';

const server = await startServer({ nodeId: 'n1', dataDirectory: 'data' });
await server.ready();
const endpoint = `localhost:${new URL(server.clientUrl).port}`;
await writeFile(
  'client.mjs',
  `import { connect } from '@seaworthy/client';
const kv = await connect({ endpoints: '${endpoint}' });
await kv.put('greeting', 'ahoy');
console.log((await kv.get('greeting')).text);
await kv.close();`,
);
const env = { ...process.env, DENO_NO_UPDATE_CHECK: '1' };
for (const allowed of [endpoint, 'localhost']) {
  const args = ['run', '--no-lock', '--allow-env', '--allow-read', `--allow-net=${allowed}`, 'client.mjs'];
  assert.equal((await promisify(execFile)('deno', args, { env })).stdout, 'ahoy\n');
}
await server.stop();
