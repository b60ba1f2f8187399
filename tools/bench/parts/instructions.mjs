// The instructions that the main threads of three servers execute for an operation, garbage collection included, as
// callgrind counts them. Unlike a time, the figure hardly depends on what else the machine does.
import { execFile } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { startOther, startSeaworthy, startWithEtcdApi } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { spread } from '../measure-group.mjs';
import { sum } from '../numbers.mjs';
import { GROUPS } from '../shapes.mjs';

const LOADS = [
  'put 256 B, 1000 in flight',
  'linearizable get 256 B, 1000 in flight',
  'transactions of 3 operations',
];
const APIS = [
  { suffix: '', start: startSeaworthy },
  { suffix: ", by etcd's API", start: startWithEtcdApi },
];
const ROUNDS = 3;
/** The servers run some ten times slower than usual before they are counted, and far slower then. */
const WARM_UP_SECONDS = 20;
const ROUND_SECONDS = 5;
const SLOW_SERVERS = ['--election-timeout-ms', '8000', '--heartbeat-ms', '800', '--max-queue-delay-ms', '0'];

/** Rows for this checkout and the one in `against`. */
export async function measureInstructions({ directory, against, onRow }) {
  const rows = [];
  for (const { suffix, start } of APIS) {
    const [ours, others] = await Promise.all(
      [start, startOther(against, start)].map((starter) => countLoads(starter, directory)),
    );
    for (const [at, name] of LOADS.entries()) {
      rows.push({ shape: name + suffix, systems: { seaworthy: ours[at], other: others[at] } });
      onRow?.(rows.at(-1));
    }
  }
  return rows;
}

async function countLoads(start, directory) {
  const folder = await mkdtemp(join(directory, 'instructions-'));
  const cluster = await start(folder, {
    launcher: [
      ...['valgrind', '-q', '--tool=callgrind', '--instr-atstart=no', '--separate-threads=yes'],
      ...['--smc-check=all-non-file', `--callgrind-out-file=${folder}/count.%p`],
    ],
    nodeFlags: ['--single-threaded-gc'],
    flags: SLOW_SERVERS,
    startSeconds: 300,
  });
  const loader = await Loader.start(cluster);
  try {
    const figures = [];
    for (const { plan } of LOADS.map(shapeOf)) figures.push(await countLoad(plan, cluster, loader, folder));
    return figures;
  } finally {
    await loader.stop();
    await cluster.stop('SIGKILL');
  }
}

function shapeOf(name) {
  return GROUPS.flatMap(({ shapes }) => shapes).find((shape) => shape.name === name);
}

async function countLoad(plan, { processes }, loader, folder) {
  const control = (...args) =>
    Promise.all(processes.map(({ pid }) => promisify(execFile)('callgrind_control', [...args, String(pid)])));
  const run = (seconds, fill) => loader.run({ ...plan, seed: 1, rounds: 1, warmupSeconds: 0, seconds, fill });
  await run(WARM_UP_SECONDS, plan.fill);
  await control('--instr=on');
  // Switching makes callgrind translate all code again.
  await run(ROUND_SECONDS, false);
  const counts = [];
  for (let round = 0; round < ROUNDS; round++) {
    await control('--zero');
    const { result } = await run(ROUND_SECONDS, false);
    await control('--dump');
    counts.push((await takeCount(folder)) / result.operations);
  }
  await control('--instr=off');
  return { instructions: spread(counts) };
}

/** Adds up the dumps of the main threads, and deletes all dumps. */
async function takeCount(folder) {
  const dumps = (await readdir(folder)).filter((name) => /^count\.\d+\.\d+-\d+$/.test(name));
  const texts = await Promise.all(
    dumps.filter((name) => name.endsWith('-01')).map((name) => readFile(join(folder, name), 'utf8')),
  );
  await Promise.all(dumps.map((name) => rm(join(folder, name))));
  return sum(texts.map((text) => Number(/^totals: (\d+)/m.exec(text)[1])));
}
