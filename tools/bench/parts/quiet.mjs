import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { startOther, startSeaworthy } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { MIB, sum } from '../numbers.mjs';
import { exactCpuSeconds, residentBytes, stopAll } from '../processes.mjs';
import { timeLoad } from './cold.mjs';
import { Rounds } from './rounds.mjs';

/** V8 shrinks its heap about eight seconds after the start. */
const SETTLE_SECONDS = 12;
const IDLE_SECONDS = 3;
const PUTS = { shape: '50 puts a second', kind: 'put', without: [] };

/** This checkout and another, side by side: CPU time and memory of three idle nodes, then the latency of a light load. */
export async function measureQuiet({ directory, against, rounds, seconds }) {
  const folder = await mkdtemp(join(directory, 'quiet-'));
  const measured = new Rounds();
  try {
    const clusters = [await startSeaworthy(folder), await startOther(against)(folder)];
    await pause(SETTLE_SECONDS * 1000);
    for (let round = 0; round < rounds; round++)
      await Promise.all(clusters.map((cluster) => timeIdle(cluster, measured)));
    const systems = [];
    for (const cluster of clusters) systems.push({ cluster, loader: await Loader.start(cluster) });
    for (let round = 0; round < rounds; round++)
      for (const system of systems) await timeLoad(system, PUTS, seconds, measured);
    for (const { loader } of systems) await loader.stop();
    return measured.rows();
  } finally {
    await stopAll();
  }
}

async function timeIdle(cluster, measured) {
  const total = (read) => sum(cluster.processes.map(({ pid }) => read(pid)));
  const before = total(exactCpuSeconds);
  await pause(IDLE_SECONDS * 1000);
  const percent = (100 * (total(exactCpuSeconds) - before)) / IDLE_SECONDS;
  measured.add('three idle nodes', cluster, { percent, MiB: total(residentBytes) / MIB });
}
