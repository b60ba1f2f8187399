import { setTimeout as pause } from 'node:timers/promises';

import { MIB, sum } from '@seaworthy/test-support';
import { spawnProgram } from '@seaworthy/test-support/servers';

import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { exactCpuSeconds, residentBytes } from '../usage.mjs';
import { Rounds } from './rounds.mjs';

const BURST = { mix: { put: 1 }, keys: 10_000, inFlight: 1000, seconds: 3, rounds: 1, warmupSeconds: 0 };

/**
 * Measures three idle nodes of each system at the same time: their CPU time, and the memory of the largest node before
 * and after a burst of load.
 */
export async function measureIdle({ directory, etcd, idleSeconds }) {
  const clusters = [await startSeaworthy(directory), ...(etcd ? [await etcd.start(directory)] : [])];
  const node = {
    name: 'node',
    label: `idle Node.js ${process.version}`,
    processes: [spawnProgram(process.execPath, ['-e', 'setInterval(() => {}, 1e9)'])],
  };
  const measured = new Rounds();
  const addMemory = (shape, system) => {
    const largest = Math.max(...system.processes.map(({ pid }) => residentBytes(pid)));
    measured.add(shape, system, { MiB: largest / MIB });
  };
  const cpu = ({ processes }) => sum(processes.map(({ pid }) => exactCpuSeconds(pid)));

  await pause(idleSeconds * 500);
  const before = clusters.map(cpu);
  await pause(idleSeconds * 1000);
  for (const [at, cluster] of clusters.entries())
    measured.add('idle CPU', cluster, { percent: (100 * (cpu(cluster) - before[at])) / idleSeconds });
  for (const system of [...clusters, node]) addMemory('idle memory', system);

  const rests = [];
  for (const cluster of clusters) {
    const loader = await Loader.start(cluster);
    await loader.run(BURST);
    await loader.stop();
    addMemory('memory at the end of a burst', cluster);
    rests.push(pause(idleSeconds * 2000).then(() => addMemory('memory after a burst', cluster)));
    // A rejection is rethrown by `Promise.all` below.
    rests.at(-1).catch(() => undefined);
  }
  await Promise.all(rests);
  addMemory('memory after a burst', node);
  return measured.rows();
}
