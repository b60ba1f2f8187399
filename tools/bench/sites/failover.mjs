// @ts-check
// Times a failover in the same way for Seaworthy and etcd, through etcd's API. A client's own timeouts and backoff
// would obscure the time that the cluster needs. So a new put starts every few milliseconds, whether or not the earlier
// puts have been answered.
import { setTimeout as pause } from 'node:timers/promises';

import { until, withDeadline } from '@seaworthy/test-support';
import { putRequest } from '@seaworthy/test-support/clients';
import { stop } from '@seaworthy/test-support/servers';

import { GrpcConnection } from '../etcd/grpc-connection.mjs';

const PUT_EVERY_MS = 10;
/** Longer than the longest election timeout, so that the restarted node is an ordinary follower again. */
const SETTLE_MS = 1200;
const REQUEST = putRequest(Buffer.from('failover'), Buffer.alloc(256));

/**
 * Kills the leader, and returns the milliseconds until another node has acknowledged a put. Afterwards, it restarts the
 * killed node.
 *
 * @param {import('./sites.mjs').Cluster} cluster
 */
export async function timeFailover(cluster) {
  for (const endpoint of cluster.endpoints)
    await until(`${endpoint} to take a put`, () => timeFirstPut([endpoint]), { retryOnError: true });
  await pause(SETTLE_MS);
  const leader = await cluster.leader();
  const others = cluster.endpoints.filter((_, position) => position !== leader);
  const ms = await timeFirstPut(others, () => stop(cluster.processes.slice(leader, leader + 1)));
  cluster.restart(leader);
  return ms;
}

/**
 * @param {string[]} endpoints the nodes to which the puts are sent in turn.
 * @param {() => Promise<void>} [event] runs once the connections are open, and is included in the measured time.
 */
async function timeFirstPut(endpoints, event) {
  /** @type {GrpcConnection[]} */
  const connections = [];
  /** @type {NodeJS.Timeout | undefined} */
  let timer;
  try {
    for (const { hostname, port } of endpoints.map((endpoint) => new URL(`http://${endpoint}`)))
      connections.push(await GrpcConnection.open(hostname, Number(port)));
    const began = performance.now();
    await event?.();
    const acknowledged = new Promise((resolve) => {
      let count = 0;
      /** @param {Error | null} error */
      const done = (error) => error === null && resolve(undefined);
      const put = () =>
        connections[count++ % connections.length]?.call('/etcdserverpb.KV/Put', REQUEST, done);
      timer = setInterval(put, PUT_EVERY_MS);
    });
    await withDeadline(`a put at ${endpoints.join(' or ')}`, acknowledged);
    return performance.now() - began;
  } finally {
    clearInterval(timer);
    for (const connection of connections) connection.close();
  }
}
