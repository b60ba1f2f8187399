import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';

import { median, p99, sum } from '../numbers.mjs';
import { startFloor } from '../clusters/floor.mjs';
import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { Rounds } from './rounds.mjs';

/** So few keys that filling them warms nothing up. */
const PLAN = { rate: 50, keys: 10, inFlight: 64, rounds: 1, warmupSeconds: 0 };
const LOADS = [
  { shape: 'cold put', kind: 'put', without: [] },
  { shape: 'cold linearizable get', kind: 'get', without: ['floor'] },
];

/** 50 puts a second, and then as many gets, with new servers and a new client in every round. */
export async function measureCold({ directory, etcd, rounds, coldSeconds }) {
  const measured = new Rounds();
  for (let round = 0; round < rounds; round++) {
    for (const start of [startFloor, startSeaworthy, ...(etcd ? [etcd.start] : [])]) {
      const cluster = await start(await mkdtemp(join(directory, 'round-')));
      const loader = await Loader.start(cluster);
      for (const { shape, kind, without } of LOADS) {
        if (without.includes(cluster.name)) continue;
        const { result, times } = await loader.time({ ...PLAN, mix: { [kind]: 1 }, seconds: coldSeconds });
        const errors = sum(Object.values(result.errors));
        measured.add(shape, cluster, { p50: median(times[kind]), p99: p99(times[kind]), errors });
      }
      await loader.stop();
      await cluster.stop();
    }
  }
  return measured.rows();
}
