// Measures the cost of a growing number of keys: the time to fill three real servers, to restart one of them, and to
// bring back a server whose disk is empty, and the memory that they use.
// npx nx run tools:bench size [--keys 1000000,10000000] [--value-bytes 16] [--dir DIRECTORY]
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

import { MIB, round, sum } from '@seaworthy/test-support';
import { inDirectory } from '@seaworthy/test-support/servers';

import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { describeMachine, machineLine } from '../machine.mjs';
import { timeRestart } from '../parts/join.mjs';
import { cpuSeconds, residentBytes } from '../usage.mjs';

const KEY_BYTES = 64;
const IN_FLIGHT = 1000;
const MOST_SECONDS = 1800;

const { values: flags } = parseArgs({
  options: {
    keys: { type: 'string', default: '1000000,10000000' },
    'value-bytes': { type: 'string', default: '16' },
    dir: { type: 'string' },
  },
});
const valueBytes = Number(flags['value-bytes']);

const lines = [];
for (const keys of flags.keys.split(',').map(Number))
  lines.push(
    await inDirectory(flags.dir, async (directory) => {
      if (lines.length === 0) console.log(machineLine(describeMachine(directory)));
      return await measure(directory, keys);
    }),
  );
console.log(`Three nodes, keys of ${KEY_BYTES} bytes with ${valueBytes}`);
console.table(lines);

async function measure(directory, keys) {
  const cluster = await startSeaworthy(directory);
  const { processes } = cluster;
  const resident = () => Math.max(...processes.map(({ pid }) => residentBytes(pid)));
  const empty = resident();
  const loader = await Loader.start(cluster);
  const plan = { mix: { put: 1 }, keyBytes: KEY_BYTES, inFlight: IN_FLIGHT, warmupSeconds: 0, rounds: 1 };
  const { result } = await loader.run({ ...plan, keys, valueBytes, fill: true, seconds: 0.5 });
  const cpu = sum(processes.map(({ pid }) => cpuSeconds(pid)));
  await loader.leave();
  const memory = resident() - empty;

  const wipe = (follower) => rm(join(directory, `n${follower + 1}`), { recursive: true });
  const line = {
    keys,
    'filled in s': round(result.fillSeconds),
    'CPU of all s': round(cpu),
    'MiB of each': Math.round(memory / MIB),
    'restarted in s': round(await timeRestart(cluster, MOST_SECONDS)),
    'emptied one back in s': round(await timeRestart(cluster, MOST_SECONDS, { whileDown: wipe })),
  };
  await cluster.stop();
  return line;
}
