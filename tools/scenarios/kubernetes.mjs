// Runs the chart and the manifest in a real Kubernetes, while clients write to the store; see
// tools/README.md#scenarios.
// npx nx run tools:kubernetes [--only NAME,…] [--keep] [--down] [--from CHECKOUT] [--programs DIR]
//
// The test needs Linux, a Docker engine that runs as root, two idle cores, 6 GB of memory, and `micromamba`. The first
// run fetches its programs from conda-forge and Debian. Without a container registry, run `tools/offline-base-image.sh`
// first.
//
// `--keep` leaves Kubernetes running until you pass `--down`. Later runs reuse it, each with its own image and chart.
// `--from CHECKOUT` makes the scenario `released-manifest` start from the release in that checkout. The server's bundle
// must already have been built there. `--programs DIR` replaces `store/kubernetes/programs` as the place for
// conda-forge's programs.
//
// After a failure, the logs are in `store/kubernetes/logs`. To inspect a running Kubernetes, use `docker exec
// seaworthy-kubernetes kubectl get pods -A`.
//
// The scenarios in `tools/scenarios/kubernetes/scenarios` run while clients write through the cluster's Kubernetes
// Service, and no acknowledged write may be lost. One scenario moves Kubernetes' own store from etcd to Seaworthy. On a
// Kubernetes that you reuse with `--keep`, that scenario works only once.
//
// With one machine, there is no draining of a node, topology spread or network failure. The network plugin ignores a
// NetworkPolicy, and neither cert-manager nor the Prometheus Operator runs. Volumes are local directories. DNS answers
// are cached for 5 s. With the usual cache time of 30 s, the other pods take correspondingly longer to find a new pod.
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

import { loadImages } from './kubernetes/host/images.mjs';
import { NodeContainer } from './kubernetes/host/node-container.mjs';
import { checkDocker, installPrograms, ROOT, UsageError } from './kubernetes/host/prerequisites.mjs';
import { runScenarios } from './kubernetes/host/run-scenarios.mjs';
import { SCENARIOS } from './kubernetes/scenarios/index.mjs';

const LOGS = join(ROOT, 'store/kubernetes/logs');

function readFlags() {
  const { values } = parseArgs({
    options: {
      only: { type: 'string', multiple: true },
      keep: { type: 'boolean', default: false },
      down: { type: 'boolean', default: false },
      from: { type: 'string' },
      programs: { type: 'string', default: 'store/kubernetes/programs' },
    },
  });
  const known = SCENARIOS.map(({ name }) => name);
  const names = values.only?.flatMap((list) => list.split(',')) ?? known;
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new UsageError(`--only: expected some of ${known.join(', ')}; got "${unknown}"`);
  const from = values.from === undefined ? undefined : resolve(ROOT, values.from);
  return { ...values, names, from, programs: resolve(ROOT, values.programs) };
}

/** Resolves to whether every scenario passed. */
async function main({ names, keep, down, from, programs }, signal) {
  await checkDocker();
  const node = new NodeContainer();
  if (down) {
    await node.remove();
    return true;
  }
  const isReused = await node.isRunning();
  let hasPassed = false;
  try {
    if (!isReused) {
      await installPrograms(programs);
      await node.start(programs, signal);
    }
    await node.untilReady(signal);
    const images = await loadImages(node, from);
    signal.throwIfAborted();
    hasPassed = await runScenarios(node, { names, images }, signal);
    return hasPassed;
  } finally {
    if (!hasPassed && (await node.saveLogs(LOGS))) console.log(`The logs are in ${LOGS}`);
    if (!keep && !isReused) await node.remove();
    else console.log(`Kubernetes is left running in the container ${node.name}; --down removes it`);
  }
}

const interruption = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => interruption.abort());
try {
  process.exitCode = (await main(readFlags(), interruption.signal)) ? 0 : 1;
} catch (error) {
  const isUsage = error instanceof UsageError || String(error.code).startsWith('ERR_PARSE_ARGS');
  if (!isUsage && !interruption.signal.aborted) throw error;
  console.error(isUsage ? error.message : 'Interrupted');
  process.exitCode = isUsage ? 64 : 130;
}
