import { until } from '@seaworthy/test-support';

import { startSeaworthy, status } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { stop } from '../processes.mjs';
import { Rounds } from './rounds.mjs';

const FILL = { keyBytes: 64, inFlight: 1000, fill: true, warmupSeconds: 0, rounds: 1, seconds: 0.5 };
/** For each million keys. */
const PATIENCE_SECONDS = 120;

/** A new node joins three that hold many keys and have no load, against the restart of one of them. */
export async function measureJoin({ directory, keys, valueBytes }) {
  const patience = PATIENCE_SECONDS * Math.max(1, keys / 1e6);
  const cluster = await startSeaworthy(directory);
  const loader = await Loader.start(cluster);
  await loader.run({ ...FILL, keys, valueBytes });
  await loader.stop();
  const measured = new Rounds();
  const shape = `join, ${keys} keys`;
  measured.add(
    shape,
    { name: 'restart', label: 'its restart' },
    { seconds: await timeRestart(cluster, patience) },
  );
  const began = performance.now();
  await cluster.add(patience);
  measured.add(shape, { name: 'seaworthy' }, { seconds: (performance.now() - began) / 1000 });
  return measured.rows();
}

/** Seconds from the restart of a follower until it has all that the leader has. `whileDown` gets its position. */
export async function timeRestart(cluster, patienceSeconds, whileDown = () => undefined) {
  const { endpoints, processes } = cluster;
  const leader = await cluster.leader();
  const follower = (leader + 1) % endpoints.length;
  await stop([processes[follower]], 'SIGTERM');
  await whileDown(follower);
  const began = performance.now();
  cluster.restart(follower);
  const { commit } = await status(endpoints[leader]);
  const isBack = async () => (await status(endpoints[follower])).applied >= commit;
  await until('a node to come back', isBack, { retryOnError: true, timeoutMs: patienceSeconds * 1000 });
  return (performance.now() - began) / 1000;
}
