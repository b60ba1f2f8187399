// Measures encrypted archives of three real nodes, in a directory and, if MinIO is installed, in S3: how soon a write is
// archived, what that costs the cluster, how fast it is replayed, the archiver's memory, and what an idle cluster writes.
// npx nx run tools:bench archive [--only lag,rate,replay,memory,idle] [--rounds 5] [--seconds 4: of each round of puts]
//   [--dir DIRECTORY] [--short: runs too briefly to measure]
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

import { positive } from '@seaworthy/test-support';
import { hasObjectStore, secretFlags, stopAll } from '@seaworthy/test-support/servers';

import { startDestinations } from '../archive/destinations.mjs';
import { measureIdle } from '../archive/idle.mjs';
import { measureLag } from '../archive/lag.mjs';
import { measureMemory } from '../archive/memory.mjs';
import { measureRate } from '../archive/rate.mjs';
import { measureReplay } from '../archive/replay.mjs';
import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { chosen, SHORT } from '../flags.mjs';
import { withWorkplace } from '../workplace.mjs';

const PARTS = {
  lag: { title: 'From the acknowledgement of a write until it is in the archive', measure: measureLag },
  rate: { title: 'Puts at full load, with and without an archiver', measure: measureRate },
  replay: { title: 'Replaying the archived puts', measure: measureReplay },
  memory: { title: "The archiver's peak memory, including the base", measure: measureMemory },
  idle: { title: 'An idle cluster with access control', measure: measureIdle },
};
const FULL = {
  rounds: 5,
  seconds: 4,
  heatSeconds: 6,
  warmupSeconds: 1,
  lagSeconds: 12,
  replayedPuts: 1_000_000,
  replays: 3,
  storeMegabytes: [125, 1250],
  idleSeconds: 25,
};
const BRIEF = { ...SHORT, lagSeconds: 0.5, replayedPuts: 1000, replays: 1, storeMegabytes: [1, 2] };

const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', multiple: true },
    short: { type: 'boolean', default: false },
    rounds: { type: 'string' },
    seconds: { type: 'string' },
    dir: { type: 'string' },
  },
});
const parts = chosen('--only', flags.only, PARTS);
const defaults = flags.short ? BRIEF : FULL;
const lengths = {
  ...defaults,
  rounds: positive('--rounds', flags.rounds ?? defaults.rounds),
  seconds: positive('--seconds', flags.seconds ?? defaults.seconds),
};

await withWorkplace(flags.dir, async ({ directory: parent }) => {
  const withS3 = hasObjectStore('minio');
  if (!withS3) console.log('S3 is skipped: minio or curl is not installed');
  for (const { title, measure } of parts) {
    console.log(`\n${title}`);
    const directory = await mkdtemp(join(parent, 'archive-'));
    try {
      const destinations = await startDestinations(directory, withS3);
      const cluster = await startSeaworthy(directory, { flags: secretFlags(directory) });
      console.table(await measure({ ...lengths, directory, cluster, destinations }));
    } catch (error) {
      console.error('Not measured:', error);
      process.exitCode = 1;
    } finally {
      await stopAll();
      // A part can leave gigabytes of archives.
      await rm(directory, { recursive: true, force: true });
    }
  }
});
