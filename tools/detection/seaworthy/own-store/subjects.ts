// Runs `chaos:test` against a server with one planted bug. It runs in a copy of the checkout, because a server that is
// named by a flag would be started with different settings.
import { execFile } from 'node:child_process';
import { cp, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { PLANTED_BUGS } from '../bugs/catalog.ts';
import { runTestFile } from '../../driver/run-test-file.ts';
import type { Outcome, Subject } from '../../driver/subject.ts';
import type { Bug } from '../planting/bug.ts';
import { Copy } from '../planting/copy.ts';
import { plantedSources } from '../planting/planted-sources.ts';
import { setOf } from './lot.ts';

const REPOSITORY = fileURLToPath(new URL('../../../..', import.meta.url));
const PACKAGES = join(REPOSITORY, 'packages');
/** The suite fails unless every run finds these. */
const REQUIRED = ['read-index-without-majority', 'writes-not-synced'];

async function copyWithRunner(): Promise<Copy> {
  const copy = await Copy.of(REPOSITORY);
  for (const name of await readdir(PACKAGES)) {
    const dist = join(PACKAGES, name, 'dist');
    // Do not copy the bundled command. Local nodes would start from it, and it does not contain the bug.
    const filter = (path: string): boolean => path !== join(dist, 'command');
    await cp(dist, join(copy.packages, name, 'dist'), { recursive: true, filter });
  }
  return copy;
}

async function runWith(copy: Copy, bug: Bug | undefined, seed: number, folder: string): Promise<Outcome> {
  const sources = bug === undefined ? [] : plantedSources(PACKAGES, bug);
  try {
    for (const { file, planted } of sources) await copy.write(file, planted);
    await promisify(execFile)(process.execPath, [join(copy.packages, 'kv-server', 'bundle.mjs')]);
    // Shrinking is not offered, because the bug has been removed from the copy by the time the run could be shrunk.
    const { shrink: _, ...outcome } = await runTestFile({
      cli: join(copy.packages, 'chaos', 'dist', 'cli.js'),
      seed,
      folder,
    });
    return outcome;
  } finally {
    for (const { file, original } of sources) await copy.write(file, original);
  }
}

/** The subjects are the sampled bugs in `LOT`, any other bugs that are `named`, and the unmodified server. */
export async function withOwnStore(
  { seeds, store, named }: { seeds: number; store: string; named: readonly string[] },
  measure: (subjects: readonly Subject[]) => Promise<void>,
): Promise<void> {
  const copies: Copy[] = [];
  const subjectOf = (bug?: Bug): Subject => {
    const name = bug?.id ?? 'seaworthy';
    return {
      set: setOf(name) ?? 'others',
      name,
      isCorrect: bug === undefined,
      leastShare: bug === undefined || REQUIRED.includes(name) ? 1 : 0,
      seeds,
      run: async (seed, job) =>
        await runWith((copies[job] ??= await copyWithRunner()), bug, seed, join(store, `${name}-${seed}`)),
    };
  };
  const bugs = PLANTED_BUGS.filter(
    ({ id }) => setOf(id) !== undefined || [...REQUIRED, ...named].includes(id),
  );
  try {
    await measure([...bugs.map(subjectOf), subjectOf()]);
  } finally {
    await Promise.all(copies.map((copy) => copy.remove()));
  }
}
