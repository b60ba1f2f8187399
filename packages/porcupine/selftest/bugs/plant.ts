import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import type { Plugin } from 'esbuild';
import { plant } from './bug.ts';
import type { Bug } from './bug.ts';
import type { Catch } from './seed-search.ts';

/** The default time limit of a seed search. A checker that exceeds it is in an endless loop, and counts as caught. */
const LIMIT_MS = 180_000;

/** The programs that search seeds: one for linearizability, and one for isolation. */
type SearchProgram = 'seed-search.ts' | 'seed-search-isolation.ts';

/** The result of planting one bug. */
export interface Outcome {
  readonly bug: Bug;
  readonly caught: Catch | 'does not end' | null;
  readonly milliseconds: number;
}

/**
 * Plants each bug in turn in a copy of the checker, and compares that copy with the reference.
 *
 * @param src the directory of the sources.
 * @param seeds how many seeds of each model are tried.
 * @param limitMs how long one seed search may take.
 */
export async function plantBugs(
  src: string,
  bugs: readonly Bug[],
  seeds: number,
  onOutcome: (outcome: Outcome) => void = () => undefined,
  limitMs = LIMIT_MS,
): Promise<Outcome[]> {
  return await inFolder(async (folder) => {
    const outcomes: Outcome[] = [];
    for (const bug of bugs) {
      const begin = performance.now();
      const caught = await searchSeeds(src, folder, programOf(bug), bug, seeds, limitMs);
      const outcome = { bug, caught, milliseconds: performance.now() - begin };
      outcomes.push(outcome);
      onOutcome(outcome);
    }
    return outcomes;
  });
}

/**
 * Runs the seed searches for these bugs on the unmodified checker, without a time limit, and returns what they find.
 */
export async function searchUnmodified(
  src: string,
  bugs: readonly Bug[],
  seeds: number,
): Promise<Outcome['caught']> {
  for (const program of new Set(bugs.map(programOf))) {
    const caught = await inFolder((folder) => searchSeeds(src, folder, program, undefined, seeds, 0));
    if (caught !== null) return caught;
  }
  return null;
}

function programOf({ edit }: Bug): SearchProgram {
  return edit.file.startsWith('isolation/') ? 'seed-search-isolation.ts' : 'seed-search.ts';
}

async function inFolder<T>(act: (folder: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-porcupine-bugs-'));
  try {
    return await act(folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function searchSeeds(
  src: string,
  folder: string,
  program: SearchProgram,
  bug: Bug | undefined,
  seeds: number,
  timeout: number,
): Promise<Outcome['caught']> {
  const outfile = join(folder, `${bug?.id ?? 'sound'}.mjs`);
  await bundle(src, program, outfile, bug);
  try {
    const run = promisify(execFile);
    const { stdout } = await run(process.execPath, [outfile, String(seeds)], { timeout });
    return JSON.parse(stdout) as Catch | null;
  } catch (error) {
    if ((error as { killed?: boolean }).killed === true) return 'does not end';
    throw error;
  }
}

async function bundle(
  src: string,
  program: SearchProgram,
  outfile: string,
  bug: Bug | undefined,
): Promise<void> {
  const planted: string[] = [];
  await build({
    entryPoints: [join(src, '..', 'selftest', 'bugs', program)],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    logLevel: 'error',
    plugins: bug === undefined ? [] : [planting(src, bug, planted)],
  });
  if (bug !== undefined && planted.length !== 1)
    throw new Error(`${bug.id}: ${bug.edit.file} is not part of what is run`);
}

function planting(src: string, bug: Bug, planted: string[]): Plugin {
  const place = join(src, ...bug.edit.file.split('/'));
  return {
    name: `planted ${bug.id}`,
    setup(plugin) {
      plugin.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
        if (path !== place) return undefined;
        planted.push(path);
        return { contents: plant(await readFile(path, 'utf8'), bug), loader: 'ts' };
      });
    },
  };
}
