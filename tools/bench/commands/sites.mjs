// @ts-check
// Compares Seaworthy with etcd under realistic conditions: on a cloud disk, and across three regions. Measures puts and
// linearizable gets with 1 and 64 in flight, the disk writes per put, and the duration of a failover. The part `follower`
// measures puts, gets and watch events for a client in a follower's region. Limiting the disk requires root on Linux.
// npx nx run tools:bench sites [--only disk,regions,follower] [--rounds 5] [--seconds 2] [--heat 2: for each load]
//   [--kills 5] [--etcd PROGRAM] [--against DIRECTORY: another built checkout, as a third column] [--dir DIRECTORY]
//   [--short: runs too briefly to measure, and skips the disk if it cannot be limited]
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

import { positive, sum } from '@seaworthy/test-support';
import { stopAll } from '@seaworthy/test-support/servers';

import { startOther, startSeaworthy } from '../clusters/seaworthy.mjs';
import { chosen, SHORT } from '../flags.mjs';
import { measureGroup, spread } from '../measure-group.mjs';
import { pairedRatio } from '../report.mjs';
import { BESIDE_FOLLOWER, measureBesideFollower } from '../sites/beside-follower.mjs';
import { NoDiskLimitError } from '../sites/cloud-disk.mjs';
import { timeFailover } from '../sites/failover.mjs';
import { SITES } from '../sites/sites.mjs';
import { withWorkplace } from '../workplace.mjs';

/**
 * @typedef {import('../sites/sites.mjs').Start} Start
 * @typedef {ReturnType<typeof import('../measure-group.mjs').summarize>} Figures
 */

const FULL = { rounds: 5, seconds: 2, heatSeconds: 2, warmupSeconds: 0.5, kills: 5 };
/**
 * Seaworthy's default, which is used for etcd too. The default of etcd is twice as long, and would dominate the
 * failover time.
 */
const ELECTION_TIMEOUT_MS = 500;
const SHAPES = [
  shape('put', 1),
  shape('put', 64),
  // A single client sends its calls in batches. With separate clients, the servers have to do the batching.
  shape('put', 64, 64),
  shape('get', 1),
  shape('get', 64),
];

const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', multiple: true },
    short: { type: 'boolean', default: false },
    rounds: { type: 'string' },
    seconds: { type: 'string' },
    heat: { type: 'string' },
    kills: { type: 'string' },
    etcd: { type: 'string' },
    against: { type: 'string' },
    dir: { type: 'string' },
  },
});
const defaults = flags.short ? SHORT : FULL;
const sites = chosen('--only', flags.only, { ...SITES, follower: BESIDE_FOLLOWER });
const kills = positive('--kills', flags.kills ?? defaults.kills);
const lengths = {
  rounds: positive('--rounds', flags.rounds ?? defaults.rounds),
  seconds: positive('--seconds', flags.seconds ?? defaults.seconds),
  heatSeconds: positive('--heat', flags.heat ?? defaults.heatSeconds),
  warmupSeconds: defaults.warmupSeconds,
};

await withWorkplace(flags.dir, measureSites, { etcd: flags.etcd });

/** @param {{ directory: string, etcd?: { start: (directory: string, options: object) => ReturnType<Start> } }} workplace */
async function measureSites({ directory, etcd }) {
  /** @type {Start[]} */
  const stores = [startSeaworthy];
  const etcdFlags = ['--election-timeout', String(ELECTION_TIMEOUT_MS)];
  if (etcd !== undefined) stores.push((at, options) => etcd.start(at, { ...options, flags: etcdFlags }));
  if (flags.against !== undefined) stores.push(startOther(flags.against));
  for (const site of sites) {
    const { title, place } = site;
    console.log(`\n${title}`);
    if (site === BESIDE_FOLLOWER) {
      const options = { ...lengths, directory, isShort: flags.short };
      console.table(await measureBesideFollower(stores.map(place), options));
      continue;
    }
    try {
      await measureLoads(stores.map(place), directory);
      await measureFailovers(stores.map(place), await mkdtemp(join(directory, 'failover-')));
    } catch (error) {
      if (!(error instanceof NoDiskLimitError)) throw error;
      await stopAll();
      console.error(`Not measured: ${error.message}`);
      if (!flags.short) process.exitCode = 1;
    }
  }
}

/**
 * @param {Start[]} starters
 * @param {string} directory
 */
async function measureLoads(starters, directory) {
  const rows = await measureGroup(starters, SHAPES, {
    ...lengths,
    directory,
    heats: SHAPES.map(({ plan }) => plan),
  });
  const lines = rows.flatMap((row) =>
    Object.entries(/** @type {Record<string, Figures>} */ (row.systems)).map(([store, figures]) => ({
      load: row.shape,
      store,
      'per second': figures.perSecond.median,
      ...(store !== 'seaworthy' && { 'seaworthy ×': pairedRatio(row, 'perSecond', 'seaworthy', store) }),
      'p50 ms': figures.p50.median,
      'p99 ms': figures.p99.median,
      ...(row.plan.mix.put && figures.diskWrites && { 'writes/put/node': figures.diskWrites.median }),
      'others %': Math.round(100 * (figures.othersShare.median ?? 0)),
      failed: sum(Object.values(figures.errors)),
    })),
  );
  console.table(lines);
  if (lines.some(({ store, failed }) => store === 'seaworthy' && failed > 0)) process.exitCode = 1;
}

/**
 * @param {Start[]} starters
 * @param {string} directory
 */
async function measureFailovers(starters, directory) {
  const runs = [];
  for (const start of starters)
    runs.push({ cluster: await start(directory), times: /** @type {number[]} */ ([]) });
  for (const { cluster } of runs) cluster.afterHeat?.();
  for (let kill = 0; kill < kills; kill++)
    for (const { cluster, times } of runs) times.push(await timeFailover(cluster));
  for (const { cluster } of runs) await cluster.stop();
  console.table(
    runs.map(({ cluster, times }) => {
      const { median, min, max } = spread(times);
      return { 'leader killed': cluster.name, 'first put after ms': median, least: min, most: max };
    }),
  );
}

/**
 * @param {'put' | 'get'} kind
 * @param {number} inFlight
 */
function shape(kind, inFlight, connections = 1) {
  return {
    name: `${kind}, ${inFlight} in flight${connections > 1 ? ` on ${connections} connections` : ''}`,
    without: [],
    plan: { mix: { [kind]: 1 }, inFlight, connections, keys: 1000 },
  };
}
