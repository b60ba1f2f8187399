// "Jepsen: Redis" (2013), https://aphyr.com/posts/283-jepsen-redis
// That analysis tested Sentinel. Redis Cluster has the same design: a failover after asynchronous replication.
import { defineTest, nemesis } from '@seaworthy/chaos/runner';
import { Cluster } from 'ioredis';

/** @import { Client, SystemDescription, TestDefinition } from '@seaworthy/chaos/runner' */

/** @type {(...settings: string[]) => SystemDescription} */
const system = (...settings) => ({
  name: 'redis-cluster',
  requires: { 'redis-server': 'apt-get install redis-server', 'redis-cli': 'apt-get install redis-tools' },
  needsOwnAddress: true,
  ports: { client: 6379, bus: 16379 },
  command: ({ host, ports }) => [
    ...['redis-server', '--bind', host, '--port', ports.client, '--protected-mode', 'no'],
    ...['--cluster-enabled', 'yes', '--cluster-node-timeout', 1000, '--repl-diskless-sync-delay', 0],
    ...['--appendonly', 'yes', '--appendfsync', 'always', ...settings],
  ],
  form: (nodes) =>
    nodes[0].run([
      ...['redis-cli', '--cluster-yes', '--cluster-replicas', 1, '--cluster', 'create'],
      ...nodes.map(({ peerHost, peerPorts }) => `${peerHost}:${peerPorts.client}`),
    ]),
});

/** @type {Client} */
function client({ host, port }) {
  // Commands report a lost connection too, so the event adds nothing.
  const redis = new Cluster([{ host, port }]).on('error', () => {});
  return {
    setup: () => redis.ping(),
    async invoke({ f, key = '', value }) {
      if (f === 'read') return { type: 'ok', value: await redis.smembers(key) };
      await redis.sadd(key, String(value));
      return { type: 'ok' };
    },
    close: () => redis.disconnect(),
  };
}

/** @type {TestDefinition} */
const test = {
  client,
  nodes: 6,
  workload: 'set',
  tolerates: 0,
  rate: 60,
  concurrency: 6,
  timeLimit: 60,
  // Redis deadlocks with libfaketime, which clock faults need.
  nemesis: nemesis({ except: ['clock'] }),
};

/** INVALID: a primary that is cut off acknowledges writes, and drops them once its replica has taken over. */
export default defineTest({ ...test, system: system() });

/** VALID: no replica takes over, so the cluster is unavailable until the primary returns with its synced log. */
export const safe = defineTest({ ...test, system: system('--cluster-replica-no-failover', 'yes') });
