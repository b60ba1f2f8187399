import { parseArgs } from 'node:util';

import { ChaosError, messageOf } from '../../../packages/chaos/src/errors.ts';
import { AREAS } from '../marks/areas.ts';
import { PACKAGES } from './sources.ts';

export const USAGE = `Usage: node mutants.mjs [options]

Mutation testing: applies one small change at a time, and reports whether the simulator or a unit test catches it.

  --seed N        which mutants are drawn (default 1)
  --each N        how many in each package (default 10)
  --package NAME  only in this package; may be repeated: ${PACKAGES.map(({ name }) => name).join(', ')}
  --only ID       only this mutant; may be repeated
  --seeds N       how many seeds the simulator runs for each, 0 for none (default 300)
  --no-tests      run only the simulator
  --marks FILE    run only the simulator, on the code that chaos:sim-marks measured into FILE, and only
                  with seeds that reach the change; --seeds is then the most for each mutant
  --workers N     how many seeds run at a time (default 2)
  --quick         run only the first seeds, and the tests in the directory of the change
  --json FILE     write all results to a file
  --list          print the mutants, and try none
  --help          print this`;

export interface MutantOptions {
  readonly seed: number;
  readonly each: number;
  readonly packages: readonly string[];
  /** Names of mutants; empty if they are to be drawn. */
  readonly only: readonly string[];
  readonly seeds: number;
  /** Whether unit tests look for what the simulator does not notice. */
  readonly tests: boolean;
  /** The file of `chaos:sim-marks`, if it is to choose the code and the seeds. */
  readonly marks: string | null;
  readonly workers: number;
  readonly quick: boolean;
  readonly json: string | null;
  readonly list: boolean;
  readonly help: boolean;
}

const FLAGS = {
  seed: { type: 'string' },
  each: { type: 'string' },
  package: { type: 'string', multiple: true },
  only: { type: 'string', multiple: true },
  seeds: { type: 'string' },
  'no-tests': { type: 'boolean', default: false },
  marks: { type: 'string' },
  workers: { type: 'string' },
  quick: { type: 'boolean', default: false },
  json: { type: 'string' },
  list: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

/** Reads the command line. Throws `bad_arguments`. */
export function readOptions(args: readonly string[]): MutantOptions {
  const { only = [], package: packages = [], json = null, marks = null, ...flags } = parse(args);
  const drawn = ['seed', 'each', 'package'].filter((flag) => args.some((arg) => isFlag(arg, flag)));
  if (only.length > 0 && drawn.length > 0)
    throw refusal(`--only names the mutants; leave out --${drawn.join(', --')}`);
  if (marks !== null && flags.quick) throw refusal('--marks chooses the seeds; leave out --quick');
  const names = (marks === null ? PACKAGES : AREAS).map(({ name }) => name);
  for (const name of packages)
    if (!names.includes(name))
      throw refusal(`--package: expected one of ${names.join(', ')}, found ${JSON.stringify(name)}`);
  if (json === '') throw refusal('--json: expected a file');
  return {
    seed: whole('seed', flags.seed ?? '1', 0, 4_294_967_295),
    each: whole('each', flags.each ?? '10', 1, 1_000),
    seeds: whole('seeds', flags.seeds ?? '300', 0, 1_000_000),
    tests: !flags['no-tests'] && marks === null,
    marks,
    workers: whole('workers', flags.workers ?? '2', 1, 1_000),
    packages: packages.length === 0 ? names : names.filter((name) => packages.includes(name)),
    only,
    json,
    quick: flags.quick,
    list: flags.list,
    help: flags.help,
  };
}

function parse(args: readonly string[]): ReturnType<typeof parseArgs<{ options: typeof FLAGS }>>['values'] {
  try {
    return parseArgs({ args: [...args], options: FLAGS }).values;
  } catch (error) {
    throw refusal(messageOf(error));
  }
}

function isFlag(arg: string, flag: string): boolean {
  return arg === `--${flag}` || arg.startsWith(`--${flag}=`);
}

function whole(flag: string, text: string, least: number, most: number): number {
  const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (value >= least && value <= most) return value;
  throw refusal(`--${flag}: expected a whole number from ${least} to ${most}, found ${JSON.stringify(text)}`);
}

function refusal(message: string): ChaosError {
  return new ChaosError('bad_arguments', message);
}
