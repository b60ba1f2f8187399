import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';

import { median, p99, sum } from '@seaworthy/test-support';

import { startFloor } from '../clusters/floor.mjs';
import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { Rounds } from './rounds.mjs';

/** There are so few keys that writing them does not warm up the code. */
const PLAN = { rate: 50, keys: 10, inFlight: 64, rounds: 1, warmupSeconds: 0 };
const LOADS = [
  { shape: 'cold put', kind: 'put', without: [] },
  { shape: 'cold linearizable get', kind: 'get', without: ['floor'] },
];
const STEADY_LOAD = { shape: 'steady put', kind: 'put', without: [] };

/** Measures 50 puts a second, and then 50 gets a second, with new servers and a new client in every round. */
export async function measureCold({ directory, etcd, rounds, coldSeconds }) {
  const measured = new Rounds();
  for (let round = 0; round < rounds; round++) {
    for (const start of startersWith(etcd)) {
      const system = await startSystem(start, directory);
      for (const load of LOADS) await timeLoad(system, load, coldSeconds, measured);
      await system.loader.stop();
      await system.cluster.stop();
    }
  }
  return measured.rows();
}

/**
 * Measures 50 puts a second after the servers and the client have run at this rate for ten minutes. All systems warm up
 * at the same time, and are then measured in turn.
 */
export async function measureSteady({ directory, etcd, rounds, coldSeconds, steadySeconds }) {
  const systems = [];
  for (const start of startersWith(etcd)) systems.push(await startSystem(start, directory));
  await Promise.all(
    systems.map(({ loader }) => loader.run({ ...PLAN, mix: { put: 1 }, seconds: steadySeconds })),
  );
  const measured = new Rounds();
  for (let round = 0; round < rounds; round++)
    for (const system of systems) await timeLoad(system, STEADY_LOAD, coldSeconds, measured);
  return measured.rows();
}

function startersWith(etcd) {
  return [startFloor, startSeaworthy, ...(etcd ? [etcd.start] : [])];
}

async function startSystem(start, directory) {
  const cluster = await start(await mkdtemp(join(directory, 'round-')));
  return { cluster, loader: await Loader.start(cluster) };
}

async function timeLoad({ cluster, loader }, { shape, kind, without }, seconds, measured) {
  if (without.includes(cluster.name)) return;
  const { result, times } = await loader.time({ ...PLAN, mix: { [kind]: 1 }, seconds });
  const errors = sum(Object.values(result.errors));
  measured.add(shape, cluster, { p50: median(times[kind]), p99: p99(times[kind]), errors });
}
