import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { resolve } from 'node:path';

import { EVENT_ORDERS, HISTORY_FORMATS, NIL_MEANINGS } from '@seaworthy/porcupine';
import { Command, CommanderError, InvalidArgumentError, Option } from 'commander';

import { ENVIRONMENT_CHOICES } from '../environment/choose-environment.ts';
import { ChaosError, messageOf } from '../errors.ts';
import { analyzeRun } from '../run/analyze.ts';
import { NEMESIS_NAMES } from '../nemesis/faults/index.ts';
import { EXIT, exitCodeOf } from '../run/exit-codes.ts';
import { listenForInterrupts } from '../run/interrupt.ts';
import type { Output } from '../run/progress.ts';
import { defaultStore, RunFolder } from '../run/run-folder.ts';
import { summarize } from '../run/summary.ts';
import { parseDuration } from '../util/temporal.ts';
import { VERSION } from '../version.ts';
import { WORKLOAD_NAMES } from '../workload/make-workload.ts';
import { checkCommand, MODEL_NAMES, type CheckCommandOptions } from './check-command.ts';
import { featuresCommand, type FeaturesFlags } from './features-command.ts';
import { startFolder } from './files.ts';
import { hostileCommand, type HostileFlags } from './hostile-command.ts';
import { liveCommand, type LiveOptions } from './live-command.ts';
import { API_NAMES, flagOf, SYSTEM_NAMES } from './options.ts';
import { runCommand } from './run-command.ts';
import { createStoreServer } from './serve-command.ts';
import { simCommand } from './sim-command.ts';
import { SIM_FLAGS } from './sim-options.ts';

export interface CliIo {
  readonly output: Output;
  readonly printError: (text: string) => void;
}

const EXIT_HELP = `
Exit codes: 0 valid, 1 invalid, 2 unknown or interrupted, 254 invalid arguments or input, 255 crash.`;

/** Runs a command line; returns the exit code. */
export async function runCli(args: readonly string[], io: CliIo): Promise<number> {
  let code: number = EXIT.valid;
  const program = makeProgram(io, (exitCode) => (code = exitCode));
  try {
    await program.parseAsync([...args], { from: 'user' });
    return code;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : EXIT.badArguments;
    io.printError(error instanceof ChaosError ? `error: ${error.message}` : describeCrash(error));
    return isBadInput(error) ? EXIT.badArguments : EXIT.crash;
  }
}

const BAD_INPUT: readonly string[] = [
  'bad_arguments',
  'unreadable_file',
  'bad_history',
  'bad_run_folder',
  'bad_client',
  'bad_test',
];

function isBadInput(error: unknown): boolean {
  return error instanceof ChaosError && BAD_INPUT.includes(error.code);
}

function describeCrash(error: unknown): string {
  return `crashed: ${error instanceof Error ? (error.stack ?? error.message) : messageOf(error)}`;
}

function makeProgram({ output, printError }: CliIo, exit: (code: number) => void): Command {
  const print = (text: string): void => output.write(`${text}\n`);
  const program = new Command('seaworthy-chaos')
    .description(
      'Tests distributed systems: injects faults into a cluster, records the client history and checks it.',
    )
    .version(VERSION)
    .exitOverride()
    .configureOutput({
      writeOut: (text) => output.write(text),
      writeErr: (text) => printError(text.trimEnd()),
    })
    .showHelpAfterError('(see --help)')
    .addHelpText('after', EXIT_HELP);
  addRun(program, { output, printError }, exit);
  program
    .command('features')
    .description(
      'Checks locks, leases and watches on a local cluster that is restored and recovered meanwhile.',
    )
    .option('--seed <number>', 'seed for the order of events and the clients (default: random)', toSeed)
    .action(async (flags: FeaturesFlags) => exit(await featuresCommand(flags, print)));
  program
    .command('hostile')
    .description('Runs misbehaving clients against a local cluster and checks that it keeps working.')
    .option('--time-limit <duration>', 'total duration, such as 40s', toMs, 300_000)
    .option('--seed <number>', 'seed for the choices of the clients (default: random)', toSeed)
    .option('--only <kinds>', 'comma-separated kinds of clients (default: all)')
    .option('--json', 'print the results as JSON', false)
    .action(async (flags: HostileFlags) => exit(await hostileCommand(flags, print)));
  program
    .command('check')
    .description('Checks a recorded history: JSON, a Jepsen history, or a log from the tests of Porcupine.')
    .argument('<history>', 'history file, or - for standard input')
    .addOption(modelOption())
    .addOption(new Option('--format <name>', 'file format (default: detected)').choices(HISTORY_FORMATS))
    .option('--encoding <name>', 'utf-8, utf-16le, latin1, ... (default: detected)')
    .option(
      '--initial <value>',
      'initial value of registers and keys (default: none); "0" in quotes is a string',
    )
    .addOption(new Option('--nil <meaning>', 'meaning of a read of nil or null').choices(NIL_MEANINGS))
    .addOption(
      new Option('--order <way>', 'order of events if line order and time differ').choices(EVENT_ORDERS),
    )
    .option('--html <file>', 'write a visualization of the history and the result')
    .option('--json', 'print the result as JSON', false)
    .option('--time-limit <duration>', 'stop the search after this time', toMs, 120_000)
    .action(async (file: string, { timeLimit, ...flags }: CheckFlags) => {
      exit(await checkUntilInterrupted(file, { ...flags, timeLimitMs: timeLimit, print }, printError));
    });
  program
    .command('analyze')
    .description('Checks a stored run again and updates its results and report.')
    .argument('<run>', 'directory of the run')
    .action(async (path: string) => {
      const folder = new RunFolder(resolve(path));
      const { experiment, results } = await analyzeRun(folder);
      print(summarize(experiment, results, folder.file('report')));
      exit(exitCodeOf(results.verdict));
    });
  program
    .command('live')
    .description('Starts a cluster under load, with a web page to observe it and inject faults.')
    .option('--nodes <number>', 'number of nodes', toNodes, 5)
    .option('--port <number>', 'port of the page, on localhost; 0 takes any', toPort, 8090)
    .option('--rate <number>', 'operations per second', Number, 100)
    .option('--env <where>', ENVIRONMENT_CHOICES.join(', '), 'local')
    .action(async (options: Omit<LiveOptions, 'signal' | 'print'>) => {
      const interrupt = listenForInterrupts((text) => printError(text));
      try {
        await liveCommand({ ...options, signal: interrupt.signal, print });
      } finally {
        interrupt.dispose();
      }
    });
  program
    .command('serve')
    .description('Shows all stored runs in a browser, on localhost.')
    .option('--port <number>', 'port to listen on', toPort, 8080)
    .option('--store <folder>', 'directory of the runs')
    .action(async ({ port, store }: { port: number; store?: string }) => {
      await serve(resolve(store ?? defaultStore(startFolder())), port, print);
    });
  return program;
}

interface CheckFlags extends Omit<CheckCommandOptions, 'timeLimitMs' | 'signal' | 'print'> {
  readonly timeLimit: number;
}

function modelOption(): Option {
  return new Option('--model <model>', 'data type of the history').choices(MODEL_NAMES).makeOptionMandatory();
}

async function checkUntilInterrupted(
  file: string,
  options: Omit<CheckCommandOptions, 'signal'>,
  printError: (text: string) => void,
): Promise<number> {
  const interrupt = listenForInterrupts(() =>
    printError('Stopping. Press Ctrl-C again to exit immediately.'),
  );
  try {
    return await checkCommand(file, { ...options, signal: interrupt.signal });
  } finally {
    interrupt.dispose();
  }
}

function addRun(program: Command, io: CliIo, exit: (code: number) => void): void {
  program
    .command('run')
    .description(
      'Runs an experiment: starts a cluster, sends operations, injects faults and checks the history.',
    )
    .argument(
      '[experiment]',
      'JSON file with options as fields (timeLimit for --time-limit); flags override it',
    )
    .option(
      '--env <where>',
      `${ENVIRONMENT_CHOICES.join(', ')}; auto uses docker if available, sim simulates many clusters (default: auto)`,
    )
    .option('--api <name>', `API that the clients use: ${API_NAMES.join(', ')} (default: own)`)
    .option('--door <name>', 'deprecated alias of --api')
    .option('--system <name>', `${SYSTEM_NAMES.join(', ')} (default: seaworthy)`)
    .option('--nodes <number>', 'number of nodes (default: 5)')
    .option('--time-limit <duration>', 'duration of the faults, such as 60, 90s or 2m (default: 90)')
    .option('--concurrency <number>', 'number of client processes (default: three per node)')
    .option('--rate <number>', 'operations per second, in total (default: 200)')
    .option(
      '--workload <name>',
      `${WORKLOAD_NAMES.join(', ')} (default: kv with a few clients of the last four)`,
    )
    .option(
      '--nemesis <list>',
      `faults to inject: ${NEMESIS_NAMES.join(', ')}; or none (default: all that fit)`,
    )
    .option('--seed <number>', 'seed for operations and faults (default: random)')
    .option('--keys <number>', 'number of keys in use at a time (default: 8)')
    .option('--min-operations <number>', 'with fewer successful operations the verdict is unknown')
    .option('--keep', 'keep the data of the nodes in the directory of the run')
    .option(
      '--store <folder>',
      'directory for results (default: store, in the root of the nx workspace or here)',
    )
    .option('--name <name>', 'name of the experiment (default: system-workload)')
    .option('--server <file>', 'server program to test (with --env local)')
    .option('--image <name>', 'image to test (with --env docker)')
    .option(
      '--operators',
      'meanwhile, replace all nodes, turn on TLS and access control, renew certificates and change users',
    )
    .option('--from <file>', 'with --operators: server program of an older release to begin with')
    .option('--seeds <range>', 'sim: seeds, such as 7 or 1..1000 (default: 1..100)')
    .option('--steer <number>', 'sim: of every so many seeds, run the most promising one (default: 1)')
    .option('--duration <duration>', 'sim: virtual time of each run (default: 60s)')
    .option('--workers <number>', 'sim: number of parallel runs (default: one per core)')
    .option('--json', 'sim: print the results as JSON')
    .option('--plan <file>', 'sim: run a stored plan, such as that of a failed run')
    .option('--trace <file>', 'sim: write the trace of a single run to a file, or - for standard output')
    .option('--shrink-runs <number>', 'sim: number of runs for minimizing a failing schedule (default: 200)')
    .action(async (file: string | undefined, flags: Record<string, unknown>) => {
      exit(await runIn(file, flags, io));
    });
}

async function runIn(
  file: string | undefined,
  flags: Readonly<Record<string, unknown>>,
  io: CliIo,
): Promise<number> {
  if (flags['env'] === 'sim') {
    if (file === undefined) return await simCommand(flags, io);
    throw new ChaosError('bad_arguments', '--env sim takes no experiment file; use --plan for a plan');
  }
  const [stray] = SIM_FLAGS.filter((name) => flags[name] !== undefined);
  if (stray === undefined) return await runCommand(file, flags, io.output);
  throw new ChaosError('bad_arguments', `${flagOf(stray)} requires --env sim`);
}

function toMs(text: string): number {
  try {
    return parseDuration(text);
  } catch (error) {
    throw new InvalidArgumentError(messageOf(error));
  }
}

function toNodes(text: string): number {
  const nodes = Number(text);
  if (Number.isInteger(nodes) && nodes >= 1 && nodes <= 9) return nodes;
  throw new InvalidArgumentError('expected a number from 1 to 9');
}

function toPort(text: string): number {
  const port = Number(text);
  if (/^\d+$/.test(text) && port <= 65_535) return port;
  throw new InvalidArgumentError('expected a port from 0 to 65535');
}

function toSeed(text: string): number {
  const seed = Number(text);
  if (/^\d+$/.test(text) && seed < 2 ** 32) return seed;
  throw new InvalidArgumentError('expected a whole number below 2^32');
}

async function serve(store: string, port: number, print: (text: string) => void): Promise<void> {
  const server = createStoreServer(store);
  const interrupt = listenForInterrupts(() => undefined);
  server.listen(port, '127.0.0.1');
  try {
    await once(server, 'listening');
    const { port: actual } = server.address() as AddressInfo;
    print(`Serving the runs in ${store} at http://127.0.0.1:${actual}/ (Ctrl-C to stop)`);
    if (!interrupt.signal.aborted) await once(interrupt.signal, 'abort');
  } finally {
    interrupt.dispose();
    server.closeAllConnections();
    server.close();
  }
}
