import { join, resolve } from 'node:path';

import { startServers } from '@seaworthy/test-support/servers';

/** A cluster with its `name` in the reports, and the `target` to which the load generator connects. */
export async function startSeaworthy(directory, options = {}) {
  const cluster = await startServers(directory, options);
  return { ...cluster, name: 'seaworthy', target: { system: 'seaworthy', endpoints: cluster.endpoints } };
}

/** The same cluster, loaded through etcd's API. */
export async function startWithEtcdApi(directory, options) {
  return withEtcdTarget(await startSeaworthy(directory, options));
}

/** Sends the load directly to the leader, which is the best case for etcd. */
export async function withEtcdTarget(cluster) {
  const [host, port] = cluster.endpoints[await cluster.leader()].split(':');
  return { ...cluster, target: { system: 'etcd', host, port: Number(port) } };
}

/** The servers of another built checkout. Native loads also use the client library of that checkout. */
export function startOther(checkout, start = startSeaworthy) {
  return async (directory, options) => {
    const cluster = await start(join(directory, 'other'), { ...options, checkout });
    return { ...cluster, name: 'other', target: { ...cluster.target, checkout: resolve(checkout) } };
  };
}
