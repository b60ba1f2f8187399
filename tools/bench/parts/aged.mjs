import { MIB, sum } from '../numbers.mjs';
import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { Rounds } from './rounds.mjs';

const PUTS = { mix: { put: 1 }, keys: 10_000, valueBytes: 256, inFlight: 256, rounds: 1, warmupSeconds: 0 };
/** The memory is sampled after each. */
const SLICES = 60;

/**
 * Overwrites keys at full speed for ten minutes, which keeps the history full. The second half, with all its snapshots, is
 * compared with the first seconds for CPU time per put, and with the first half for the peak of memory.
 */
export async function measureAged({ directory, ageSeconds, heatSeconds }) {
  const cluster = await startSeaworthy(directory);
  const loader = await Loader.start(cluster);
  const put = (seconds) => loader.run({ ...PUTS, seconds });
  const measured = new Rounds();
  const addCpu = async (system, runs) =>
    measured.add('aged store', system, { ...costOf(runs), historyMiB: await historyMibOf(cluster) });

  // Both are short, so that the history is not full yet.
  await put(heatSeconds / 2);
  await addCpu({ name: 'new', label: 'a new store' }, [await put(heatSeconds / 2)]);
  const runs = [];
  while (runs.length < SLICES) runs.push(await put(ageSeconds / SLICES));
  const [early, late] = [runs.slice(0, SLICES / 2), runs.slice(SLICES / 2)];
  await addCpu({ name: 'seaworthy' }, late);
  measured.add('memory of an aged store', { name: 'early', label: 'the first half' }, peakOf(early));
  measured.add('memory of an aged store', { name: 'seaworthy' }, peakOf(late));
  return measured.rows();
}

function costOf(runs) {
  const seconds = sum(runs.flatMap(({ serverCpuSeconds }) => serverCpuSeconds));
  return {
    serverMicros: (1e6 * seconds) / sum(runs.map(({ result }) => result.operations)),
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
