import { MIB, sum } from '@seaworthy/test-support';

import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { Rounds } from './rounds.mjs';

const PUTS = { mix: { put: 1 }, keys: 10_000, valueBytes: 256, inFlight: 256, rounds: 1, warmupSeconds: 0 };
/** The number of slices into which the run is divided. Memory is sampled after each slice. */
const SLICES = 60;
const PUTS_PER_HEAT_SECOND = 30_000;

/**
 * Overwrites keys at full speed for ten minutes, which keeps the history full. The second half of the run, including
 * all of its snapshots, is then evaluated. Its CPU time per put is compared with the first seconds, and its peak memory
 * with the first half.
 */
export async function measureAged({ directory, ageSeconds, heatSeconds }) {
  const cluster = await startSeaworthy(directory);
  const loader = await Loader.start(cluster);
  const put = (seconds) => loader.run({ ...PUTS, seconds });
  const measured = new Rounds();
  const addCpu = async (system, runs) =>
    measured.add('aged store', system, { ...costOf(runs), historyMiB: await historyMibOf(cluster) });

  // These two phases run for a number of puts, not for a time. On any machine, the code is then optimized after the
  // first phase, and the history is not yet full after the second.
  const putSome = async () => {
    const runs = [];
    while (putsIn(runs) < heatSeconds * PUTS_PER_HEAT_SECOND) runs.push(await put(1));
    return runs;
  };
  await putSome();
  await addCpu({ name: 'new', label: 'a new store' }, await putSome());
  const runs = [];
  while (runs.length < SLICES) runs.push(await put(ageSeconds / SLICES));
  const [early, late] = [runs.slice(0, SLICES / 2), runs.slice(SLICES / 2)];
  await addCpu({ name: 'seaworthy' }, late);
  measured.add('memory of an aged store', { name: 'early', label: 'the first half' }, peakOf(early));
  measured.add('memory of an aged store', { name: 'seaworthy' }, peakOf(late));
  return measured.rows();
}

function putsIn(runs) {
  return sum(runs.map(({ result }) => result.operations));
}

function costOf(runs) {
  const seconds = sum(runs.flatMap(({ serverCpuSeconds }) => serverCpuSeconds));
  return {
    serverMicros: (1e6 * seconds) / putsIn(runs),
    errors: sum(runs.flatMap(({ result }) => Object.values(result.errors))),
  };
}

function peakOf(runs) {
  return { MiB: Math.max(...runs.flatMap(({ residentBytes }) => residentBytes)) / MIB };
}

async function historyMibOf({ endpoints }) {
  const metrics = await (await fetch(`http://${endpoints[0]}/metrics`)).text();
  return Number(/^seaworthy_history_bytes\S* (\S+)/m.exec(metrics)[1]) / MIB;
}
