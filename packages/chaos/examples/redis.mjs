// Redis with replicas and Sentinel: seaworthy-chaos run --system redis [--variant no-failover]
import { connectLines, defineTest } from '@seaworthy/chaos/runner';

/** @import { Client, Endpoint, LineConnection, SystemDescription, TestDefinition } from '@seaworthy/chaos/runner' */

/** @type {(lines: LineConnection) => Promise<any>} */
async function reply(lines) {
  const line = await lines.next();
  if (line[0] === '-') throw new Error(line);
  if (line[0] !== '*') return line[0] === '$' ? await lines.next() : line.slice(1);
  const items = [];
  while (items.length < Number(line.slice(1))) items.push(await reply(lines));
  return items;
}

/** @type {(node: Endpoint, port: number, command: string, signal: AbortSignal) => Promise<string[]>} */
async function call({ host }, port, command, signal) {
  const lines = await connectLines({ host, port }, signal);
  lines.write(`${command}\r\n`);
  return await reply(lines).finally(lines.close);
}

/**
 * The primary, as the Sentinel on this node knows it.
 * @type {(node: Endpoint, signal: AbortSignal) => Promise<{ ip: string, term: number }>}
 */
async function primaryOf(node, signal) {
  const fields = await call(node, node.ports.sentinel, 'SENTINEL MASTER main', signal);
  return { ip: fields[fields.indexOf('ip') + 1], term: Number(fields[fields.indexOf('config-epoch') + 1]) };
}

/** @type {(downAfterMs: number) => SystemDescription} */
const system = (downAfterMs) => ({
  name: 'redis',
  requires: { 'redis-server': 'apt-get install redis-server', sh: 'apt-get install dash' },
  needsOwnAddress: true,
  ports: { redis: 6379, sentinel: 26379 },
  async setUp({ host, ports, index, nodes, write }) {
    const [primary, ...replicas] = nodes.map((node) => `${node.host} ${node.ports.redis}`);
    const common = `bind ${host}\n protected-mode no`;
    await write(
      'redis.conf',
      `${common}\n port ${ports.redis}\n ${index > 0 ? `replicaof ${primary}` : ''}
      appendonly yes\n appendfsync always\n repl-diskless-sync-delay 0\n`,
    );
    await write(
      'sentinel.conf',
      `${common}\n port ${ports.sentinel}\n sentinel monitor main ${primary} 2
      sentinel down-after-milliseconds main ${downAfterMs}\n sentinel failover-timeout main 2000
      ${replicas.map((replica) => `sentinel known-replica main ${replica}\n`).join('')}`,
    );
  },
  command: () => ['sh', '-c', 'redis-server ./redis.conf & exec redis-server ./sentinel.conf --sentinel'],
  async status(node, signal) {
    const { ip, term } = await primaryOf(node, signal);
    return { isLeader: ip === node.peerHost, term };
  },
});

/** @type {Client} */
const client = (node, { nodes }) => ({
  async invoke({ f, key, value }, signal) {
    const { ip } = await primaryOf(node, signal);
    const primary = nodes.find(({ peerHost }) => peerHost === ip);
    if (primary === undefined) throw new Error(`Sentinel names an unknown primary: ${ip}`);
    const answer = await call(
      primary,
      primary.port,
      f === 'add' ? `SADD ${key} ${value}` : `SMEMBERS ${key}`,
      signal,
    );
    return f === 'add' ? { type: 'ok' } : { type: 'ok', value: answer };
  },
});

/** @type {TestDefinition} */
const test = {
  client,
  workload: 'set',
  tolerates: 0,
  nemesis: ['partition-leader'],
  interval: 6,
  timeLimit: 25,
};

/** INVALID: a primary that is cut off acknowledges writes, and drops them when it becomes a replica. */
export default defineTest({ ...test, system: system(500) });

/** VALID: the first node stays the primary, and syncs each write before it answers. */
export const noFailover = defineTest({
  ...test,
  system: { ...system(3_600_000), leadership: 'fixed' },
  nemesis: ['partition-leader', 'kill'],
});
