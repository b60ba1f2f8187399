import { readdirSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { status, stop } from '@seaworthy/test-support/servers';

import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { Rounds } from './rounds.mjs';

const FILL = { keyBytes: 64, inFlight: 1000, fill: true, warmupSeconds: 0, rounds: 1, seconds: 0.5 };
/** The time allowed per million keys. */
const PATIENCE_SECONDS = 120;

/**
 * Measures how long a new node takes to join three idle nodes that hold many keys. It is compared with the mean time
 * that the followers take to restart.
 */
export async function measureJoin({ directory, keys, valueBytes }) {
  const patience = PATIENCE_SECONDS * Math.max(1, keys / 1e6);
  const cluster = await startSeaworthy(directory);
  const loader = await Loader.start(cluster);
  await loader.run({ ...FILL, keys, valueBytes });
  await loader.stop();
  await until('the snapshots to be written', () => !isWritingSnapshot(directory), {
    timeoutMs: patience * 1000,
  });
  // Restart both followers, because their snapshots differ in age, and so each replays a different amount of log.
  const first = await timeRestart(cluster, patience);
  const second = await timeRestart(cluster, patience, { afterLeader: 2 });
  const measured = new Rounds();
  const shape = `join, ${keys} keys`;
  measured.add(shape, { name: 'restart', label: 'its restart' }, { seconds: (first + second) / 2 });
  const began = performance.now();
  await cluster.add(patience);
  measured.add(shape, { name: 'seaworthy' }, { seconds: (performance.now() - began) / 1000 });
  return measured.rows();
}

function isWritingSnapshot(directory) {
  return readdirSync(directory).some((node) =>
    readdirSync(join(directory, node, 'snapshots')).some((file) => file.endsWith('.tmp')),
  );
}

/**
 * Returns the seconds from the restart of a follower until it has caught up with the leader. `whileDown` is called with
 * the follower's position in the cluster.
 */
export async function timeRestart(cluster, patienceSeconds, { afterLeader = 1, whileDown } = {}) {
  const { endpoints, processes } = cluster;
  const leader = await cluster.leader();
  const follower = (leader + afterLeader) % endpoints.length;
  await stop([processes[follower]], 'SIGTERM');
  await whileDown?.(follower);
  const began = performance.now();
  cluster.restart(follower);
  const { commit } = await status(endpoints[leader]);
  const isBack = async () => (await status(endpoints[follower])).applied >= commit;
  await until('a node to come back', isBack, { retryOnError: true, timeoutMs: patienceSeconds * 1000 });
  return (performance.now() - began) / 1000;
}
