// A script passes arguments that have no effect, and aims partitions at a link.
import assert from 'node:assert/strict';

import { startSystem } from '@seaworthy/chaos/runner';

const server = `http.createServer((_, response) => response.end()).listen(process.argv[2], process.argv[1])`;
const system = {
  name: 'plain',
  ports: { http: 8080 },
  command: ({ host, ports }) => [process.execPath, '-e', server, host, ports.http],
};

const [running] = await Promise.all([{ system, env: 'proxies', nodes: 3 }].map(startSystem));
const nodes = ['n1', 'n2'].map(running.node.bind(running));
await running.inject('kill', 'n1', { reason: 'none' });
await running.heal(await running.inject('pause', 'n2'));
for (const { url } of nodes) assert.equal((await fetch(url)).status, 200);
for (const name of ['partition-halves', 'partition-bridge', 'partition-one-way'])
  await running.inject(name, { between: ['n1', 'n2'] }).then(running.heal.bind(running));
await running.stop('SIGINT', 2);
