// Runs the examples of Jepsen's findings, and exits with 1 if one is not found reliably. `--help` lists the options.
import { execSync, spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';

import { Argument, Command, InvalidArgumentError } from 'commander';

import { baseImage } from '../../../packages/chaos/src/runner/environment/containers/docker/image.ts';
import { defaultStore } from '../../../packages/chaos/src/runner/run/run-folder.ts';
import { FINDINGS, FOLDER } from './findings.ts';
import { formatRun, formatTable } from './format.ts';
import { type Run, score, type Trial } from './judge.ts';
import { runTrial } from './run-trial.ts';

function count(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('Expected a whole number above 0.');
  return Number(text);
}

/** Drivers of the right versions stay, since `npm ci` would take them away from a run beside this one. */
function installDrivers(): void {
  if (spawnSync('npm ls', { cwd: FOLDER, shell: true }).status === 0) return;
  execSync('npm ci --ignore-scripts --no-audit --no-fund', { cwd: FOLDER, stdio: 'inherit' });
}

const command = new Command('jepsen')
  .addArgument(new Argument('[findings...]', 'by default all').choices(FINDINGS.map(({ name }) => name)))
  .option('--seeds <count>', 'seeds for each finding', count, 5)
  .option('--from <seed>', 'the first seed, which the twin gets too', count, 1)
  .option('--jobs <count>', 'runs at a time', count, 1)
  .option('--skip-twins', 'leaves out the safe twins', false)
  .option('--store <folder>', 'keeps the runs', join(defaultStore('.'), 'jepsen'))
  .parse();
const { seeds, from, jobs, skipTwins, store } = command.opts<{
  seeds: number;
  from: number;
  jobs: number;
  skipTwins: boolean;
  store: string;
}>();

const findings = FINDINGS.filter(({ name }) => command.args.length === 0 || command.args.includes(name));
const trials = findings.flatMap((finding): Trial[] => [
  ...Array.from({ length: seeds }, (_, index) => ({ finding, seed: from + index, isTwin: false })),
  ...(finding.hasTwin && !skipTwins ? [{ finding, seed: from, isTwin: true }] : []),
]);

installDrivers();
// Where no image can be pulled, the compose files must build on the same base as the runner's own images.
const base = await baseImage();
if (base !== undefined) process.env['SEAWORTHY_BASE_IMAGE'] = base;

const print = (text: string): void => void process.stdout.write(`${text}\n`);
const folder = resolve(store, new Date().toISOString().replaceAll(/[-:]/g, ''));
const runs: Run[] = [];
const waiting = trials.values();
await Promise.all(
  Array.from({ length: Math.min(jobs, trials.length) }, async () => {
    for (const trial of waiting) {
      const run = await runTrial(trial, folder);
      runs.push(run);
      print(`[${runs.length}/${trials.length}] ${formatRun(run)}`);
    }
  }),
);

const scores = findings.map((finding) => score(finding, runs));
print(`\n${formatTable(scores)}`);
if (!scores.every(({ passes }) => passes)) process.exitCode = 1;
