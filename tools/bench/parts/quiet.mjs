import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { median, MIB, sum } from '@seaworthy/test-support';
import { stopAll } from '@seaworthy/test-support/servers';

import { startOther, startSeaworthy } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { exactCpuSeconds, residentBytes } from '../usage.mjs';
import { Rounds } from './rounds.mjs';

/** V8 shrinks its heap about eight seconds after the start. */
const SETTLE_SECONDS = 12;
const IDLE_SECONDS = 3;
const PLAN = { keys: 10, fill: false, rounds: 1, warmupSeconds: 0 };
const LOADS = [
  { shape: '20 puts a second', kind: 'put', rate: 20, inFlight: 64 },
  { shape: '20 linearizable gets a second', kind: 'get', rate: 20, inFlight: 64 },
  // On a virtual machine, the cost of waking a process can double from one second to the next, and this load does
  // little else. The systems therefore take short turns, so that each pair of turns meets the same conditions.
  { shape: 'one put after another', kind: 'put', inFlight: 1, turnSeconds: 0.2 },
];

/**
 * Measures new clusters of this checkout, of another checkout and of etcd, all running at the same time. It measures
 * CPU time and memory while they are idle, and then the CPU time and latency of single requests.
 */
export async function measureQuiet({ directory, against, etcd, rounds, seconds }) {
  const folder = await mkdtemp(join(directory, 'quiet-'));
  const measured = new Rounds();
  try {
    const clusters = [];
    for (const start of [startSeaworthy, against && startOther(against), etcd?.start])
      if (start) clusters.push(await start(folder));
    await pause(SETTLE_SECONDS * 1000);
    for (let round = 0; round < rounds; round++)
      await Promise.all(clusters.map((cluster) => timeIdle(cluster, measured)));
    const systems = [];
    for (const cluster of clusters) systems.push({ cluster, loader: await Loader.start(cluster) });
    for (const { turnSeconds = seconds, ...load } of LOADS)
      for (let turn = 0; turn < rounds * Math.ceil(seconds / turnSeconds); turn++)
        // With a fixed order, a periodic disturbance could hit the same system every time.
        for (const system of turn % 2 === 0 ? systems : systems.toReversed())
          await timeLoad(system, load, turnSeconds, measured);
    for (const { loader } of systems) await loader.stop();
    return measured.rows();
  } finally {
    await stopAll();
  }
}

function total({ processes }, read) {
  return sum(processes.map(({ pid }) => read(pid)));
}

async function timeIdle(cluster, measured) {
  const before = total(cluster, exactCpuSeconds);
  await pause(IDLE_SECONDS * 1000);
  const percent = (100 * (total(cluster, exactCpuSeconds) - before)) / IDLE_SECONDS;
  measured.add('three idle nodes', cluster, { percent, MiB: total(cluster, residentBytes) / MIB });
}

async function timeLoad({ cluster, loader }, { shape, kind, ...pace }, seconds, measured) {
  const before = total(cluster, exactCpuSeconds);
  const { result, times } = await loader.time({ ...PLAN, ...pace, mix: { [kind]: 1 }, seconds });
  const serverMicros = (1e6 * (total(cluster, exactCpuSeconds) - before)) / result.operations;
  measured.add(shape, cluster, {
    serverMicros,
    p50: median(times[kind]),
    errors: sum(Object.values(result.errors)),
  });
}
