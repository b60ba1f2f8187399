import { InvalidArgumentError, type Command } from 'commander';
import type { LoadPlanInput } from '../../bench/index.ts';
import type { AccessOptions } from '../access-options.ts';
import type { CliIo, ExitCode } from '../io.ts';
import type { Printer } from '../output/printer.ts';
import { parseSeconds } from '../times.ts';

export interface BenchContext {
  readonly io: CliIo;
  readonly printer: Printer;
  readonly endpoints: () => string;
  readonly access: () => AccessOptions;
  readonly timeoutMs: () => number;
  readonly exit: (code: ExitCode) => void;
}

/** A load plan as given by the command's flags. */
export interface BenchOptions extends Omit<LoadPlanInput, 'mix' | 'warmupSeconds' | 'seconds'> {
  readonly shape: string;
  readonly warmup?: number;
  readonly duration?: number;
}

/** Adds `bench`. */
export function addBench(program: Command, context: BenchContext): void {
  program
    .command('bench')
    .description('benchmark the cluster')
    .option(
      '--shape <shape>',
      'put, append, cas, get, get-serializable; a read/write ratio such as 90/10; or a mix such as get=5,put=3',
      'put',
    )
    .option('--value-bytes <count>', 'size of the values (default: 256)', parseNumber)
    .option('--key-bytes <count>', 'size of the keys (default: 16)', parseNumber)
    .option('--keys <count>', 'number of keys (default: 1000)', parseNumber)
    .option('--distribution <name>', 'uniform, sequential or zipfian (default: uniform)')
    .option('--in-flight <count>', 'number of concurrent operations (default: 64)', parseNumber)
    .option('--connections <count>', 'number of connections (default: 1)', parseNumber)
    .option(
      '--rate <count>',
      'start this many operations per second, instead of starting each when an earlier one ends',
      parseNumber,
    )
    .option('--warmup <time>', 'warm-up time before the first round (default: 2s)', parseSeconds)
    .option('--duration <time>', 'duration of a round (default: 5s)', parseSeconds)
    .option('--rounds <count>', 'number of rounds (default: 3)', parseNumber)
    .option('--seed <number>', 'seed for the sequence of operations (default: 1)', parseNumber)
    .option('--fill', 'write every key once before the benchmark (default: if the shape needs it)')
    .option('--no-fill', 'do not write the keys first')
    .addHelpText(
      'after',
      '\nThe benchmark writes keys that begin with bench/ and does not delete them. Latencies are in\n' +
        'milliseconds; with --rate they are measured from the scheduled start. --timeout applies to each\n' +
        'operation. Ctrl-C stops the benchmark and prints the results so far.\n' +
        '\nExit codes: 0 success; 1 failed, or some operations failed; 2 invalid arguments; 130 interrupted.',
    )
    .action(async (options: BenchOptions) => {
      // Loaded lazily, so that other commands start faster.
      const { bench } = await import('./run-bench.ts');
      await bench(options, context);
    });
}

function parseNumber(text: string): number {
  const number = Number(text);
  if (text.trim() === '' || Number.isNaN(number)) throw new InvalidArgumentError('Expected a number.');
  return number;
}
