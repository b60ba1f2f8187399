// Runs the chart and the manifest in a real Kubernetes, while clients write to the store; see
// docs/internals/development.md#operational-scenarios.
// npx nx run tools:kubernetes [--only NAME,…] [--keep] [--down] [--from CHECKOUT] [--programs DIR]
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
