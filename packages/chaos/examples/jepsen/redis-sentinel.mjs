// "Jepsen: Redis" (2013), https://aphyr.com/posts/283-jepsen-redis
// A primary that is cut off acknowledges writes while the sentinels promote a replica, and later drops them.
import { defineTest } from '@seaworthy/chaos/runner';
import { Redis } from 'ioredis';

/** @import { Client, Endpoint, TestDefinition } from '@seaworthy/chaos/runner' */

// A broken connection also rejects its commands, so the event needs no handling.
/** @param {object} options */
const connect = (options) =>
  new Redis({ maxRetriesPerRequest: 0, commandTimeout: 2000, ...options }).on('error', () => {});

/** @param {Endpoint} node */
async function status({ host, port }) {
  const redis = connect({ host, port });
  const [role] = await redis.role().finally(() => redis.disconnect());
  return { isLeader: role === 'master' };
}

/** @type {(replicas: number) => Client} */
const client = (replicas) => (_node, context) => {
  const redis = connect({ name: 'main', sentinels: context.nodes.map(({ host, port }) => ({ host, port })) });
  return {
    async invoke({ f, key = '', value }) {
      const [result, copies] = await Promise.all([
        f === 'add' ? redis.sadd(key, String(value)) : redis.smembers(key),
        // A read waits too, since it may have seen elements that the replicas lack.
        replicas > 0 ? redis.wait(replicas, 1000) : 0,
      ]);
      if (copies < replicas) throw new Error(`only ${copies} replicas answered`);
      return { type: 'ok', value: f === 'add' ? value : result };
    },
    close: () => redis.disconnect(),
  };
};

/** @type {TestDefinition} */
const test = {
  compose: `${import.meta.dirname}/redis-sentinel/compose.yml`,
  nodes: { redis: ['redis1', 'redis2', 'redis3'], sentinel: ['sentinel1', 'sentinel2', 'sentinel3'] },
  clientRoles: ['sentinel'],
  system: {
    name: 'redis-sentinel',
    roles: { redis: { ports: { redis: 6379 }, status }, sentinel: { ports: { sentinel: 26379 } } },
  },
  workload: 'set',
  tolerates: 0,
  concurrency: 6,
  rate: 30,
  minOperations: 30,
  timeLimit: 40,
};

/** INVALID: acknowledged elements are lost. */
export default defineTest({ ...test, client: client(0) });

/** VALID: the client waits for all replicas. A majority would not do, as Sentinel may promote any replica. */
export const safe = defineTest({ ...test, client: client(2) });
