// Plants every known bug in turn, lets the simulator search for it, and prints when and by which check each bug was
// caught.
// `node plant-bugs.mjs [ID …]` tries only the named bugs. Exits with 1 if a bug is missed, or the unmodified code
// fails.
//   --generated   uses only the plans that the seeds generate, without any bug's own schedule or settings;
//                 a missed bug is then not a failure
//   --seeds N     tries N seeds for each bug
//   --from N      begins with seed N
//   --workers N   tries N bugs at a time
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';

import { build } from 'esbuild';

const { values, positionals: wanted } = parseArgs({
  options: {
    generated: { type: 'boolean' },
    seeds: { type: 'string' },
    from: { type: 'string' },
    workers: { type: 'string' },
  },
  allowPositionals: true,
});
const options = {
  generated: values.generated,
  seeds: countOf('seeds'),
  from: countOf('from'),
  workers: countOf('workers'),
};
const here = dirname(fileURLToPath(import.meta.url));
const packages = join(here, '..', '..', '..', 'packages');
// The bundle is written here so that it can import the dependencies of chaos. npm hoists them to the root, so this
// folder does not exist in a fresh clone.
await mkdir(join(packages, 'chaos', 'node_modules'), { recursive: true });
const folder = await mkdtemp(join(packages, 'chaos', 'node_modules', '.plant-bugs-'));
try {
  const outfile = join(folder, 'main.mjs');
  await build({
    entryPoints: [join(here, 'bugs', 'plant-bugs.ts')],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    logLevel: 'error',
  });
  const { plantBugs, PLANTED_BUGS } = await import(pathToFileURL(outfile).href);
  const bugs = wanted.length === 0 ? PLANTED_BUGS : PLANTED_BUGS.filter(({ id }) => wanted.includes(id));
  const unknown = wanted.filter((id) => !PLANTED_BUGS.some((bug) => bug.id === id));
  if (unknown.length > 0) throw new Error(`there is no planted bug ${unknown.join(', ')}`);
  let done = 0;
  const print = (outcome) => console.log(`${String(++done).padStart(3)}/${bugs.length} ${line(outcome)}`);
  const outcomes = await plantBugs(packages, bugs, print, options);
  const caught = outcomes.filter((outcome) => outcome.caught !== null && outcome.error === null);
  const alarms = outcomes.filter((outcome) => outcome.falseAlarm !== null);
  const walls = caught.map((outcome) => outcome.caught.wallMs).sort((a, b) => a - b);
  const seconds = (ms) => `${((ms ?? 0) / 1_000).toFixed(1)} s`;
  console.log(
    `${caught.length} of ${bugs.length} caught${options.generated ? ' by generated plans alone' : ''}, median ${seconds(walls[Math.floor(walls.length / 2)])}, worst ${seconds(walls.at(-1))}; ` +
      `${alarms.length} false alarms of the unmodified code over the same seeds`,
  );
  if (!options.generated) {
    const unaided = caught.filter(({ bug }) => bug.overrides?.faults === undefined);
    console.log(
      `${unaided.length} of them without a hand-written schedule; --generated tries all without one`,
    );
  }
  const hasFailed = options.generated
    ? outcomes.some(({ error }) => error !== null)
    : caught.length < bugs.length;
  if (hasFailed || alarms.length > 0) process.exitCode = 1;
} finally {
  await rm(folder, { recursive: true, force: true });
}

function countOf(name) {
  const given = values[name];
  if (given === undefined) return undefined;
  if (!/^[1-9]\d*$/.test(given)) throw new Error(`--${name}: expected a whole number above 0, got ${given}`);
  return Number(given);
}

function line({ bug, caught, falseAlarm, error }) {
  const name = bug.id.padEnd(36);
  if (error !== null) return `${name} FAILED ${error}`;
  if (caught === null) return `${name} NOT CAUGHT`;
  const { seed, property, virtualMs, wallMs } = caught;
  const alarm =
    falseAlarm === null
      ? ''
      : `  FALSE ALARM ${falseAlarm.seed} ${falseAlarm.property}: ${falseAlarm.message}`;
  return `${name} seed ${String(seed).padStart(3)}  ${(virtualMs / 1_000).toFixed(1).padStart(7)} s virtual  ${(wallMs / 1_000).toFixed(1).padStart(5)} s  ${property}${alarm}`;
}
