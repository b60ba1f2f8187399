import { realpath } from 'node:fs/promises';

import { Command, CommanderError } from 'commander';
import { z } from 'zod';

import { ChaosError, messageOf } from '../errors.ts';
import { EXIT } from '../runner/run/exit-codes.ts';
import type { Output } from '../runner/run/output/progress.ts';
import { readFailedRun } from '../runner/run/shrink/failure.ts';
import { RunFolder } from '../runner/run/storing/run-folder.ts';
import { definedOf } from '../util/defined-of.ts';
import { splitWords } from '../util/shell-words.ts';
import { findPath, readJsonFile } from './files.ts';
import { seriesOfMaelstrom } from './maelstrom-command.ts';
import { addMaelstromTest } from './maelstrom-flags.ts';
import { FLAGS, readSettings } from './options.ts';
import { seriesOfRun, shrinkSeries } from './run-command.ts';
import { addRun } from './run-flags.ts';
import { SeriesRunner } from './series-runner.ts';
import type { Series } from './series.ts';

export interface ShrinkFlags {
  readonly test?: string;
  readonly variant?: string;
  readonly shrinkRuns?: string;
}

interface StoredCommand {
  readonly name: string;
  readonly args: readonly string[];
  readonly flags: Readonly<Record<string, unknown>>;
}

const HINT = 'the paths of that command are relative to the directory in which it was run';

const recordSchema = z
  .object({ command: z.string(), name: z.string(), ratePerSecond: z.number(), concurrency: z.number() })
  .partial();

/** Shrinks a stored run, using the test from the command line that produced the run. Returns the exit code. */
export async function shrinkCommand(path: string, flags: ShrinkFlags, output: Output): Promise<number> {
  const { test, variant } = flags;
  const { shrinkRuns } = readSettings({ shrinkRuns: flags.shrinkRuns }, FLAGS);
  if (test === undefined && variant !== undefined)
    throw new ChaosError('bad_arguments', '--variant: requires --test');
  // Resolve the path now, because each new run moves the link `latest`.
  const folder = new RunFolder(await realpath(findPath(path)).catch(() => path));
  await readFailedRun(folder);
  const json = await readJsonFile(folder.file('experiment'), { unreadable: 'cannot read' });
  const { command: line, name, ratePerSecond: rate, concurrency } = recordSchema.safeParse(json).data ?? {};
  const stored = line === undefined ? undefined : parseCommand(line);
  if (stored === undefined && test === undefined)
    throw new ChaosError(
      'bad_arguments',
      `--test: required, since ${path} was not made by seaworthy-chaos run or test`,
    );
  if (test === undefined) output.write(`Shrinking the run of: ${line}\n`);
  const command = stored ?? { name: 'run', args: [], flags: definedOf({ rate, concurrency }) };
  let isLoaded = false;
  try {
    const series = await seriesOf(command, flags, output);
    const settings = { ...series.settings, ...definedOf({ shrinkRuns }) };
    const runner = new SeriesRunner({ ...series, settings }, output);
    return await runner.use(async (found) => {
      if (test === undefined && name !== undefined && (found.name ?? name) !== name)
        throw new ChaosError(
          'bad_arguments',
          `the run belongs to the test ${name}, but in this directory its command runs the test ${found.name}; name the test file with --test`,
        );
      isLoaded = true;
      return (await shrinkSeries(runner, found, folder)) ? EXIT.valid : EXIT.unknown;
    });
  } catch (cause) {
    if (isLoaded || test !== undefined || !(cause instanceof ChaosError)) throw cause;
    throw new ChaosError(cause.code, `${messageOf(cause)} (${HINT})`, { cause });
  }
}

function seriesOf(stored: StoredCommand, { test, variant }: ShrinkFlags, output: Output): Promise<Series> {
  const { name, args } = stored;
  // `--plan` is dropped, because the run's folder has a copy of the plan that the run followed.
  const { plan: _, ...flags } = stored.flags;
  if (test !== undefined)
    return seriesOfRun(test, { ...(name === 'run' && flags), ...definedOf({ variant }) });
  return name === 'run' ? seriesOfRun(args[0], flags) : seriesOfMaelstrom(args, flags, output);
}

/**
 * Returns undefined if the line is not a command of this program. `runExperiment` stores any command line that its
 * caller passes.
 */
function parseCommand(line: string): StoredCommand | undefined {
  const [program, name = '', ...words] = splitWords(line);
  const add = name === 'run' ? addRun : name === 'test' ? addMaelstromTest : undefined;
  if (program !== 'seaworthy-chaos' || add === undefined) return undefined;
  const command = add(new Command().exitOverride().configureOutput({ writeErr: () => undefined }));
  try {
    command.parse(words, { from: 'user' });
  } catch (cause) {
    if (!(cause instanceof CommanderError)) throw cause;
    throw new ChaosError('bad_run_folder', `the stored command ${line}: ${cause.message}`, { cause });
  }
  return { name, args: command.args, flags: command.opts() };
}
