// Measures what a default run detects, on real processes. Exits with 1 if a correct server is found invalid.
// npx nx run chaos:reported-bugs tuning|held-out|correct|ID… [--seed 1] [--seeds 1] [--jobs 4]
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { build } from 'esbuild';

import { defineTest } from '../../../packages/chaos/src/runner/index.ts';
import { defaultStore } from '../../../packages/chaos/src/runner/run/run-folder.ts';
import type { TestDefinition } from '../../../packages/chaos/src/runner/test-file/test-definition.ts';
import { HELD_OUT_BUGS } from './held-out/bugs.ts';
import * as heldOut from './held-out/test-of.ts';
import { SERVERS, type ReportedBug } from './reported-bug.ts';
import { SECOND_BUGS } from './second/bugs.ts';
import * as second from './second/test-of.ts';
import { testOf } from './test-of.ts';
import { TUNING_BUGS } from './tuning-bugs.ts';

interface Subject {
  readonly name: string;
  readonly isCorrect: boolean;
  readonly test: TestDefinition;
}

const store = join(defaultStore(process.cwd()), 'reported-bugs');

/** The bugs of the servers in `folder`, and each of those servers without a bug. */
async function subjectsIn(
  folder: '' | 'second/' | 'held-out/',
  servers: readonly string[],
  bugs: readonly ReportedBug[],
  define: (program: string, server: string, bug: string | undefined) => TestDefinition,
): Promise<{ broken: Subject[]; correct: Subject[] }> {
  const prefix = folder.replace('/', '-');
  const program = join(store, `${prefix}servers-${process.pid}.cjs`);
  await build({
    entryPoints: [fileURLToPath(new URL(`${folder}servers/main.ts`, import.meta.url))],
    outfile: program,
    bundle: true,
    platform: 'node',
  });
  const subjectOf = (server: string, id?: string): Subject => ({
    name: `${prefix}${id ?? server}`,
    isCorrect: id === undefined,
    test: define(program, server, id),
  });
  return {
    broken: bugs.map(({ server, id }) => subjectOf(server, id)),
    correct: servers.map((server) => subjectOf(server)),
  };
}

const tuning = [
  await subjectsIn('', SERVERS, TUNING_BUGS, testOf),
  await subjectsIn('second/', second.SERVERS, SECOND_BUGS, second.testOf),
];
const unseen = await subjectsIn('held-out/', heldOut.SERVERS, HELD_OUT_BUGS, heldOut.testOf);
const SETS: Readonly<Record<string, readonly Subject[]>> = {
  tuning: tuning.flatMap(({ broken }) => broken),
  'held-out': unseen.broken,
  correct: [...tuning, unseen].flatMap(({ correct }) => correct),
};

function subjectsNamed(name: string): readonly Subject[] {
  const found =
    SETS[name] ??
    Object.values(SETS)
      .flat()
      .filter((subject) => subject.name === name);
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

const counts = new Map<string, number>();

async function work(): Promise<void> {
  for (let trial = trials.shift(); trial !== undefined; trial = trials.shift()) {
    const { set, name, isCorrect, test, seed } = trial;
    const begin = performance.now();
    const { verdict, reasons } = await defineTest({ ...test, name, seed })
      .run({ store, stopAtFirstViolation: true })
      .then(
        ({ results }) => results,
        (error: unknown) => ({ verdict: 'error', reasons: [String(error)] }),
      );
    const seconds = Math.round((performance.now() - begin) / 1000);
    process.stdout.write(`${name}, seed ${seed}: ${verdict} after ${seconds} s. ${reasons[0] ?? ''}\n`);
    counts.set(`${set}, ${verdict}`, (counts.get(`${set}, ${verdict}`) ?? 0) + 1);
    if (isCorrect && verdict === 'invalid') process.exitCode = 1;
  }
}

await Promise.all(Array.from({ length: Number(values.jobs) }, work));
for (const [what, count] of counts) process.stdout.write(`${what}: ${count}\n`);
