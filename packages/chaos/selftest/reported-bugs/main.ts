// Measures what a default run detects, on real processes. Exits with 1 if a correct server is found invalid.
// npx nx run chaos:reported-bugs tuning|held-out|correct|ID… [--seed 1] [--seeds 1] [--jobs 4]
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { build } from 'esbuild';

import { defineTest } from '../../src/runner/index.ts';
import { defaultStore } from '../../src/runner/run/run-folder.ts';
import { HELD_OUT_BUGS } from './held-out-bugs.ts';
import { SERVERS, type ServerName } from './reported-bug.ts';
import { testOf } from './test-of.ts';
import { TUNING_BUGS } from './tuning-bugs.ts';

interface Subject {
  readonly server: ServerName;
  /** Missing for the correct server. */
  readonly id?: string;
}

const SETS: Readonly<Record<string, readonly Subject[]>> = {
  tuning: TUNING_BUGS,
  'held-out': HELD_OUT_BUGS,
  correct: SERVERS.map((server) => ({ server })),
};

function subjectsNamed(name: string): readonly Subject[] {
  const found =
    SETS[name] ??
    Object.values(SETS)
      .flat()
      .filter(({ server, id = server }) => id === name);
  if (found.length === 0)
    throw new Error(`expected ${Object.keys(SETS).join(', ')}, a bug or a server, found ${name}`);
  return found;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '1' },
    jobs: { type: 'string', default: '4' },
  },
});
const seeds = Array.from({ length: Number(values.seeds) }, (_, at) => Number(values.seed) + at);
const trials = (positionals.length === 0 ? Object.keys(SETS) : positionals).flatMap((set) =>
  seeds.flatMap((seed) => subjectsNamed(set).map((subject) => ({ ...subject, set, seed }))),
);
const store = join(defaultStore(process.cwd()), 'reported-bugs');
const program = join(store, `servers-${process.pid}.cjs`);
await build({
  entryPoints: [fileURLToPath(new URL('servers/main.ts', import.meta.url))],
  outfile: program,
  bundle: true,
  platform: 'node',
});

const counts = new Map<string, number>();

async function work(): Promise<void> {
  for (let trial = trials.shift(); trial !== undefined; trial = trials.shift()) {
    const { set, server, id, seed } = trial;
    const name = id ?? server;
    const begin = performance.now();
    const { verdict, reasons } = await defineTest({ ...testOf(program, server, id), name, seed })
      .run({ store, stopAtFirstViolation: true })
      .then(
        ({ results }) => results,
        (error: unknown) => ({ verdict: 'error', reasons: [String(error)] }),
      );
    const seconds = Math.round((performance.now() - begin) / 1000);
    process.stdout.write(`${name}, seed ${seed}: ${verdict} after ${seconds} s. ${reasons[0] ?? ''}\n`);
    counts.set(`${set}, ${verdict}`, (counts.get(`${set}, ${verdict}`) ?? 0) + 1);
    if (id === undefined && verdict === 'invalid') process.exitCode = 1;
  }
}

await Promise.all(Array.from({ length: Number(values.jobs) }, work));
for (const [what, count] of counts) process.stdout.write(`${what}: ${count}\n`);
