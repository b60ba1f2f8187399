import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import type { Plugin } from 'esbuild';

import { choosePlan } from '../../../packages/chaos/src/seaworthy/simulation/choose-plan.ts';
import type { Plan } from '../../../packages/chaos/src/seaworthy/simulation/plan.ts';
import { WorkerPool } from '../../../packages/chaos/src/seaworthy/simulation/pool/worker-pool.ts';
import { parseSeeds } from '../../../packages/chaos/src/simulator/engine/seed-range.ts';
import { bundle } from '../planting/bundle.ts';
import { readAreas } from './areas.ts';
import { findMarks } from './find-marks.ts';
import { digestOf, Reach, type ReachFile, type SeedReach } from './reach.ts';
import { listRare, RARE_SEEDS, summarize } from './report.ts';
import type { MarkedResult } from './worker.ts';

const USAGE = `Usage: npx nx run chaos:sim-marks [options]

Counts in how many seeds the default plans reach each branch of Raft, storage, sessions and the client's retries.

  --seeds A..B   the seeds (default 1..300)
  --episodes     only those with plans of episodes, which are the cheapest
  --rare         list the branches that fewer than ${RARE_SEEDS} seeds reach
  --json FILE    write what each seed reached, for chaos:mutants --marks
  --workers N    how many seeds run at a time (default: one for each core)
  --help         print this`;

const PACKAGES = fileURLToPath(new URL('../../../packages/', import.meta.url));
const PROBES = fileURLToPath(new URL('probes.ts', import.meta.url));

const { values: flags } = parseArgs({
  options: {
    seeds: { type: 'string', default: '1..300' },
    episodes: { type: 'boolean', default: false },
    rare: { type: 'boolean', default: false },
    json: { type: 'string' },
    workers: { type: 'string', default: String(availableParallelism()) },
    help: { type: 'boolean', default: false },
  },
});
if (flags.help) print(USAGE);
else await measure();

async function measure(): Promise<void> {
  const { first, last } = parseSeeds(flags.seeds);
  if (!/^[1-9]\d*$/.test(flags.workers))
    throw new RangeError(`--workers: expected a whole number above 0, got ${flags.workers}`);
  const sources = readAreas(PACKAGES);
  const { marks, texts } = findMarks(sources);
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-marks-'));
  const program = join(folder, 'worker.mjs');
  const pool = new WorkerPool({ size: Number(flags.workers), program });
  try {
    const entry = '../tools/detection/marks/worker.ts';
    await bundle({ packages: PACKAGES, entry, outfile: program, bug: null, plugins: [instrumenting(texts)] });
    const runs = Array.from({ length: last - first + 1 }, (_, position) => choosePlan(first + position))
      .filter(({ lostAnswers }) => !flags.episodes || lostAnswers !== undefined)
      .map((plan) => run(pool, plan));
    const seeds = (await Promise.all(runs)).flat();
    const file: ReachFile = { sources: digestOf(sources), seeds };
    if (flags.json !== undefined) await writeFile(flags.json, JSON.stringify(file));
    const reach = new Reach(marks, seeds);
    if (flags.rare) print(listRare(marks, reach, sources).join('\n'));
    print([`${seeds.length} seeds passed, and reached:`, ...summarize(marks, reach)].join('\n'));
  } finally {
    pool.close();
    await rm(folder, { recursive: true, force: true });
  }
}

/** A seed that fails is printed and left out, so that no mutant counts as caught by it. */
async function run(pool: WorkerPool, plan: Plan): Promise<readonly SeedReach[]> {
  const { seed } = plan;
  const outcome = await pool.run(plan);
  if (outcome.type === 'abandoned') return [];
  if (outcome.type === 'crash') return fail(seed, outcome.reason);
  const { violation, steps, reached } = outcome.result as MarkedResult;
  return violation === null
    ? [{ seed, steps, reached }]
    : fail(seed, `${violation.property}: ${violation.message}`);
}

function fail(seed: number, why: string): readonly SeedReach[] {
  print(`seed ${seed}: ${why}`);
  process.exitCode = 1;
  return [];
}

function instrumenting(texts: ReadonlyMap<string, string>): Plugin {
  const probes = `import { __branch, __left, __reach, __right } from ${JSON.stringify(PROBES)};`;
  return {
    name: 'marks',
    setup: (plugin) => {
      plugin.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const text = texts.get(relative(PACKAGES, path).split(sep).join('/'));
        return text === undefined ? undefined : { contents: `${probes}\n${text}`, loader: 'ts' };
      });
    },
  };
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
