// Checks for performance regressions by measuring this checkout and the last release in alternating rounds. Exits with
// 1 if a figure is worse by more than the tolerance, and is worse again in a second measurement on new clusters.
// npx nx run tools:bench check [--tolerance 0.15] [--against DIRECTORY: a built checkout, instead of the release]
//   [--only native,etcd-api,quiet: "quiet" measures idle nodes and single requests] [--dir DIRECTORY]
//   [--short: runs too briefly to measure, and so gives no verdict]
import { parseArgs } from 'node:util';

import { buildLastRelease } from '../../release/last-release.mjs';
import { chosen, SHORT } from '../flags.mjs';
import { measureLoads, wantedGroups } from '../loads.mjs';
import { measureEtcdApi } from '../parts/etcd-api.mjs';
import { measureQuiet } from '../parts/quiet.mjs';
import { compareWithOther, confirmedRegressions, QUIET_FIGURES } from '../ratios.mjs';
import { withWorkplace } from '../workplace.mjs';

const LENGTHS = { rounds: 7, seconds: 1, heatSeconds: 8, warmupSeconds: 1 };
const THROUGH_ETCD_API = [
  'put 256 B, 1000 in flight',
  'linearizable get 256 B, 1000 in flight',
  'transactions of 3 operations',
];
const PARTS = {
  native: { measure: measureBasicLoads },
  'etcd-api': { measure: (options) => measureEtcdApi(options, THROUGH_ETCD_API) },
  quiet: { measure: (options) => measureQuiet({ ...options, etcd: null }), figures: QUIET_FIGURES },
};

const { values: flags } = parseArgs({
  options: {
    tolerance: { type: 'string', default: '0.15' },
    against: { type: 'string' },
    only: { type: 'string', multiple: true },
    short: { type: 'boolean', default: false },
    dir: { type: 'string' },
  },
});
const parts = chosen('--only', flags.only, PARTS);
const tolerance = Number(flags.tolerance);
if (!(tolerance > 0 && tolerance < 1))
  throw new RangeError(`--tolerance: expected a number above 0 and below 1, got ${flags.tolerance}`);

await withWorkplace(flags.dir, async (workplace) => {
  const against = flags.against ?? buildLastRelease(workplace.directory);
  const options = {
    ...(flags.short ? SHORT : LENGTHS),
    ...workplace,
    against,
    onRow: ({ shape }) => console.error(`${shape}: done`),
  };
  const first = await compare(options);
  if (flags.short || !first.some(({ verdict }) => verdict === 'WORSE')) return;
  console.log('Measuring again, on new clusters');
  const regressions = confirmedRegressions(first, await compare(options));
  for (const { load, figure } of regressions)
    console.log(`Worse than the release, twice: ${load}: ${figure}`);
  if (regressions.length > 0) process.exitCode = 1;
});

async function compare(options) {
  const lines = [];
  for (const { measure, figures } of parts)
    lines.push(...compareWithOther(await measure(options), tolerance, figures));
  console.table(lines);
  return lines;
}

async function measureBasicLoads(options) {
  const rows = [];
  for (const group of wantedGroups(({ sets }) => sets.includes('basic')))
    rows.push(...(await measureLoads(group, options)));
  return rows;
}
