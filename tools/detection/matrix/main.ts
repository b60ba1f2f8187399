// Runs the detection matrix in virtual time, and exits with 1 if a cell fails. `--help` lists the options.
import { availableParallelism } from 'node:os';
import { join } from 'node:path';

import { Command, InvalidArgumentError, Option } from 'commander';

import { defaultStore } from '../../../packages/chaos/src/runner/run/run-folder.ts';
import { WORKLOADS } from './defects.ts';
import { judge } from './judge.ts';
import { planTrials, type Selection } from './plan-trials.ts';
import { runTrials } from './run-trials.ts';
import { formatMiss, formatTable } from './table.ts';
import { expectedOf, NODES, VARIANTS } from './trial.ts';

function count(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('Expected a whole number above 0.');
  return Number(text);
}

function listOption(flag: string, what: string, names: readonly string[]): Option {
  return new Option(`${flag} <names>`, `${what}, with commas between them`)
    .default(names)
    .argParser((text) => {
      const chosen = text.split(',');
      if (chosen.every((name) => names.includes(name))) return chosen;
      throw new InvalidArgumentError(`Expected some of ${names.join(', ')}.`);
    });
}

const { defects, from, workers, store, ...selection } = new Command('matrix')
  .addOption(listOption('--defects', 'defects and correct variants', VARIANTS))
  .addOption(listOption('--workloads', 'workloads', WORKLOADS))
  .addOption(listOption('--nodes', 'the nodes that have the defect in turn', NODES))
  .option('--seeds <count>', 'seeds for each cell; the correct server gets twice as many', count, 10)
  .option('--from <seed>', 'the first seed', count, 1)
  .addOption(
    new Option('--status <when>', 'whether the system has `status`')
      .choices(['alternate', 'always', 'never'])
      .default('alternate'),
  )
  .option('--workers <count>', 'runs at a time', count, availableParallelism())
  .option('--store <folder>', 'keeps the runs with an unexpected verdict', join(defaultStore('.'), 'matrix'))
  .parse()
  .opts<
    Omit<Selection, 'variants' | 'firstSeed'> & {
      defects: Selection['variants'];
      from: number;
      workers: number;
      store: string;
    }
  >();

const print = (text: string): void => void process.stdout.write(`${text}\n`);
const trials = planTrials({ ...selection, variants: defects, firstSeed: from });
const start = performance.now();
print(`${trials.length} runs`);
const cells = judge(
  await runTrials(trials, {
    workers,
    store,
    onFinished: (run) => run.verdict !== expectedOf(run.trial) && print(formatMiss(run)),
  }),
);
const failed = cells.filter(({ passes }) => !passes).length;
print(
  `\nRuns with the expected verdict, of ${selection.seeds} for each node, or of ${2 * selection.seeds} if correct:`,
);
print(formatTable(cells));
print(
  `${cells.length - failed} of ${cells.length} cells pass, in ${Math.round((performance.now() - start) / 1000)} s.`,
);
if (failed > 0 || cells.length === 0) process.exitCode = 1;
