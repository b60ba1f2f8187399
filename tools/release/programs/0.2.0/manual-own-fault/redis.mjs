import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { defineFault, defineSystem, defineTest } from '@seaworthy/chaos/runner';

async function redis({ host, port }, ...command) {
  const { stdout } = await promisify(execFile)('redis-cli', ['-e', '-h', host, '-p', port, ...command]);
  return stdout;
}

const outOfMemory = defineFault({
  name: 'out-of-memory',
  colour: '#b5651d',
  async start({ endpoint }) {
    await redis(endpoint, 'CONFIG', 'RESETSTAT');
    await redis(endpoint, 'CONFIG', 'SET', 'maxmemory', 1);
  },
  async evidence({ node, endpoint }) {
    const refused = /errorstat_OOM:count=(\d+)/.exec(await redis(endpoint, 'INFO', 'errorstats'));
    return refused !== null && `${node} refused ${refused[1]} writes`;
  },
  stop: ({ endpoint }) => redis(endpoint, 'CONFIG', 'SET', 'maxmemory', 0),
});

const system = defineSystem({
  name: 'redis',
  ports: { client: 6379 },
  command: ({ host, ports }) => [
    'redis-server',
    '--bind',
    host,
    '--port',
    ports.client,
    '--protected-mode',
    'no',
  ],
});

const client = (node) => ({
  async invoke({ f, key, value }) {
    if (f === 'read') return { type: 'ok', value: (await redis(node, 'SMEMBERS', key)).match(/\d+/g) ?? [] };
    await redis(node, 'SADD', key, value);
    return { type: 'ok' };
  },
});

export default defineTest({
  system,
  client,
  workload: 'set',
  nemesis: [outOfMemory],
  env: 'local',
  nodes: 1,
  seed: 1,
  timeLimit: 8,
  concurrency: 2,
  rate: 10,
});
