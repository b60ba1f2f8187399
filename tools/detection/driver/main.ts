// Measures which known bugs a run catches, and after how many seconds. Exits with 1 if a correct system is judged
// INVALID, or if a bug is caught less often than its set requires. `--help` lists the options.
import { availableParallelism } from 'node:os';
import { join } from 'node:path';

import { Command, InvalidArgumentError, Option } from 'commander';

import { FAULTS } from '../../../packages/chaos/src/runner/nemesis/faults/index.ts';
import { isSequence } from '../../../packages/chaos/src/runner/nemesis/interface/fault.ts';
import { defaultStore } from '../../../packages/chaos/src/runner/run/storing/run-folder.ts';
import { WITHOUT, WORKLOAD_HEURISTICS } from '../../../packages/chaos/src/util/heuristics.ts';
import { applicationSubjects } from '../other-systems/applications/subjects.ts';
import { jepsenSubjects } from '../other-systems/jepsen/subjects.ts';
import { WORKLOADS } from '../other-systems/matrix/defects.ts';
import { withMatrix, type Selection } from '../other-systems/matrix/subjects.ts';
import { NODES, VARIANTS } from '../other-systems/matrix/trial.ts';
import { releaseSubjects } from '../other-systems/releases/subjects.ts';
import { reportedSubjects } from '../other-systems/reported-bugs/subjects.ts';
import { withOwnStore } from '../seaworthy/own-store/subjects.ts';
import { THOROUGH, TIME_LIMIT } from './depth.ts';
import { runAll } from './run-all.ts';
import { formatRun, formatTable, isExpected, scoreAll } from './score.ts';
import type { Subject } from './subject.ts';

const SEQUENCES = FAULTS.filter(({ fault }) => isSequence(fault)).map(({ fault }) => fault.name);
/** The default seeds and jobs of each suite. */
const SUITES = {
  matrix: { seeds: 10, jobs: availableParallelism() },
  'reported-bugs': { seeds: 1, jobs: 4 },
  jepsen: { seeds: 5, jobs: 1 },
  releases: { seeds: 3, jobs: 1 },
  applications: { seeds: 1, jobs: 1 },
  'own-store': { seeds: 1, jobs: 1 },
};

function count(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('Expected a whole number above 0.');
  return Number(text);
}

function listOption(flag: string, what: string, names: readonly string[], initial = names): Option {
  return new Option(`${flag} <names>`, `${what}, with commas between them`)
    .default(initial)
    .argParser((text) => {
      const chosen = text.split(',');
      if (chosen.every((name) => names.includes(name))) return chosen;
      throw new InvalidArgumentError(`Expected some of ${names.join(', ')}.`);
    });
}

const command: Command = new Command('detect')
  .argument('<suite>', Object.keys(SUITES).join(', '))
  .argument('[names...]', 'sets or subjects of the suite; by default all')
  .option('--seeds <count>', 'seeds for each bug', count)
  .option('--from, --seed <seed>', 'the first seed', count, 1)
  .option('--workers, --jobs <count>', 'runs at a time', count)
  .addOption(listOption('--without', 'heuristics to switch off', [...WORKLOAD_HEURISTICS, ...SEQUENCES], []))
  .option('--thorough', 'makes thorough runs instead of default ones', false)
  .option('--time-limit <seconds>', 'of each run, except in the matrix', count)
  .option('--skip-twins', 'leaves out the correct systems', false)
  .option('--shrink', 'shrinks each run that has caught its bug, except in matrix and own-store', false)
  .option('--store <folder>', 'keeps the runs')
  .addOption(listOption('--defects', 'matrix: defects and correct variants', VARIANTS))
  .addOption(listOption('--workloads', 'matrix: workloads', WORKLOADS))
  .addOption(listOption('--nodes', 'matrix: the nodes that have the defect in turn', NODES))
  .addOption(
    new Option('--status <when>', 'matrix: whether the system has `status`')
      .choices(['alternate', 'always', 'never'])
      .default('alternate'),
  )
  .parse();
const options = command.opts<
  Omit<Selection, 'seeds'> & {
    seeds?: number;
    seed: number;
    jobs?: number;
    without: string[];
    thorough: boolean;
    timeLimit?: number;
    skipTwins: boolean;
    shrink: boolean;
    store?: string;
  }
>();
const [suite = '', ...names] = command.args;
if (!Object.hasOwn(SUITES, suite))
  command.error(`expected ${Object.keys(SUITES).join(', ')}, found ${suite}`);
const defaults = SUITES[suite as keyof typeof SUITES];
const { seeds = defaults.seeds, jobs = defaults.jobs, store = join(defaultStore('.'), suite) } = options;
// The runs may be in other processes, which inherit these variables.
process.env[WITHOUT] = options.without.join();
process.env[THOROUGH] = String(options.thorough);
process.env[TIME_LIMIT] = String(options.timeLimit ?? '');

const print = (text: string): void => void process.stdout.write(`${text}\n`);

/**
 * A name selects a subject together with its correct twin or its variants, or all bugs of a set. The name `correct`
 * selects all correct subjects.
 */
function isNamed({ name, set, isCorrect }: Subject, wanted: string): boolean {
  return wanted === name.split(' ')[0] || wanted === (isCorrect ? 'correct' : set);
}

async function measure(all: readonly Subject[]): Promise<void> {
  const unknown = names.find((name) => !all.some((subject) => isNamed(subject, name)));
  if (unknown !== undefined) command.error(`${suite} has no set or subject ${unknown}`);
  const subjects = all
    .filter((subject) => names.length === 0 || names.some((name) => isNamed(subject, name)))
    .filter(({ isCorrect }) => !(isCorrect && options.skipTwins));
  const runs = await runAll(subjects, {
    firstSeed: options.seed,
    jobs,
    shrinks: options.shrink,
    onRun: (run, done, total) => {
      if (suite !== 'matrix' || !isExpected(run)) print(`[${done}/${total}] ${formatRun(run)}`);
    },
  });
  const scores = scoreAll(runs);
  print(`\n${formatTable(scores)}`);
  const shrunk = runs.flatMap((run) => run.shrunk ?? []);
  if (options.shrink)
    print(
      `Shrinking met its aim in ${shrunk.filter(({ meetsAim }) => meetsAim).length} of ${shrunk.length} runs.`,
    );
  if (scores.length === 0 || !scores.every(({ passes }) => passes)) process.exitCode = 1;
}

if (suite === 'matrix') await withMatrix({ ...options, seeds }, store, measure);
else if (suite === 'own-store') await withOwnStore({ seeds, store, named: names }, measure);
else if (suite === 'jepsen') await measure(await jepsenSubjects(seeds, store));
else if (suite === 'releases') await measure(releaseSubjects(seeds, store));
else if (suite === 'applications') await measure(applicationSubjects(seeds, store));
else await measure(await reportedSubjects(seeds, store));
