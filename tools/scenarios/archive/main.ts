/*
 * Shows that a restore from an archive is exact, whatever failed while the archive was written. A chaos run has three
 * nodes, one or two archivers and an object store, and injects faults into all of them. Afterwards the real commands
 * restore random points of the archive, and each result is compared with the state that the clients' history implies.
 *
 * `run.ts` describes the chaos run, and `node-faults.ts` and `archive-faults.ts` inject its faults. `true-past.ts`
 * derives the expected states, and knows nothing of the archive. `check-archive.ts` compares.
 *
 * The archive is compared with the history at these points:
 *
 * - At 20 random revisions (6 with `--short`), `restore --to` must be exact in keys, values, revisions and leases. It
 *   may refuse only in a gap that an archiver and `backup verify` show.
 * - At the end, `restore` must give the last state of the history.
 * - At 10 random seconds (3 with `--short`), `history --at` must refuse, or give a state with every write that was
 *   acknowledged before that second, and none that was invoked after it.
 *
 * A refused point is replaced by another. The run is also INVALID if half of the revisions are in gaps, if `backup
 * verify` finds damage, or if an archiver exits by itself. It is UNKNOWN if a kind of fault never took effect. The seed
 * decides the faults and the operations, but not their exact timing. The run's folder in `store/seaworthy-archive` has
 * the logs of the archivers.
 */
import { parseArgs } from 'node:util';

import { positive } from '@seaworthy/test-support';
import { inDirectory, startObjectStore, type ObjectStoreKind } from '@seaworthy/test-support/servers';

import { exitCodeOf } from '../../../packages/chaos/src/runner/run/exit-codes.ts';
import { summarize } from '../../../packages/chaos/src/runner/run/output/summary.ts';
import type { Verdict } from '../../../packages/chaos/src/runner/verdict/results.ts';
import { checkArchive } from './check-archive.ts';
import { ArchiveCommands } from './commands.ts';
import { runChaos } from './run.ts';
import { LONG, SHORT } from './sizes.ts';

const STORES: readonly ObjectStoreKind[] = ['minio', 'seaweedfs'];

const { values: flags } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    store: { type: 'string' },
    short: { type: 'boolean', default: false },
  },
});
const seed = positive('--seed', flags.seed);
// SeaweedFS takes longer to restart than the faults of a short run last.
const chosen = flags.store ?? (flags.short ? 'minio' : undefined);
const stores = STORES.filter((kind) => kind === (chosen ?? kind));
if (stores.length === 0) throw new Error(`--store: expected ${STORES.join(' or ')}, found "${chosen}"`);

for (const kind of stores) {
  console.log(`Seed ${seed}, with ${kind}.`);
  const verdict = await inDirectory(undefined, (directory) => testWith(kind, directory));
  console.log(`The archive in ${kind} is ${verdict.toUpperCase()}.`);
  process.exitCode = exitCodeOf(verdict);
  if (verdict !== 'valid') break;
}

async function testWith(kind: ObjectStoreKind, directory: string): Promise<Verdict> {
  await using store = await startObjectStore(kind);
  const commands = new ArchiveCommands(store, directory);
  const size = flags.short ? SHORT : LONG;
  const run = await runChaos(size, seed, store, commands);
  const { experiment, results, folder } = run.outcome;
  console.log(summarize(experiment, results, folder.file('report')));
  // Only a history that has passed its own checks says what the archive should hold.
  if (results.keys?.verdict !== 'valid') return results.verdict === 'invalid' ? 'invalid' : 'unknown';
  const { summary, violations, doubts } = await checkArchive(run, commands, size, seed);
  console.log([summary, ...[...violations, ...doubts].map((line) => `- ${line}`)].join('\n'));
  if (violations.length > 0 || results.verdict === 'invalid') return 'invalid';
  return doubts.length > 0 ? 'unknown' : results.verdict;
}
