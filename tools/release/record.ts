// Records the public names, the examples and the stored data of this built checkout as a release. `release.mjs` runs
// this program.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { ManualPage } from '@seaworthy/test-support';

import { pack } from './data/archive.ts';
import { readCounts, recordRun } from './data/chaos-run.ts';
import { recordStore } from './data/record-store.ts';
import { recordReplicas } from './data/replicas.ts';
import { examplesOf } from './examples.ts';
import { formatNames } from './names/name-list.ts';
import { publicNames } from './names/public-names.ts';
import { fileOf, folderOf, RELEASED_EXAMPLES, RELEASED_NAMES } from './releases.ts';

const [release] = process.argv.slice(2);
if (release === undefined) throw new Error('usage: tsx tools/release/record.ts VERSION');

// This call fails if the release has already been recorded, because the data of a release must never change.
await mkdir(folderOf(release));
const scratch = await mkdtemp(join(tmpdir(), 'seaworthy-record-'));
try {
  const [store, backups] = [join(scratch, 'store'), join(scratch, 'backups')];
  const contents = await recordStore(store, backups);
  await pack(store, contents, fileOf(release, 'store.json.br'));
  const { keys, leases, access } = contents;
  await pack(backups, { keys, leases, access }, fileOf(release, 'backups.json.br'));

  const replicas = join(scratch, 'replicas');
  await pack(replicas, await recordReplicas(replicas), fileOf(release, 'replica.json.br'));

  const run = await recordRun(join(scratch, 'runs'));
  await pack(run, await readCounts(run), fileOf(release, 'run.json.br'));

  // These come last, so that a failure leaves the files of the previous release in place.
  const names = formatNames(await publicNames());
  const examples = examplesOf((path) => ManualPage.read(path));
  await writeFile(RELEASED_NAMES, names);
  await writeFile(RELEASED_EXAMPLES, examples);
} catch (error) {
  await rm(folderOf(release), { recursive: true });
  throw error;
} finally {
  await rm(scratch, { recursive: true, force: true });
}
