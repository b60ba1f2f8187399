// The command line: it declares the commands, parses the arguments, and turns verdicts and errors into exit codes.
// A command imports its modules only when it runs, so that a test of another system loads nothing of the store or the simulator.
import { once } from 'node:events';
import { resolve } from 'node:path';

import { EVENT_ORDERS, HISTORY_FORMATS, NIL_MEANINGS } from '@seaworthy/porcupine/internal';
import { unknownVariables } from '@seaworthy/client/internal';
import { Command, CommanderError, InvalidArgumentError, Option } from 'commander';

import { ChaosError, messageOf, printable } from '../errors.ts';
import { ENVIRONMENT_CHOICES } from '../runner/environment/choose-environment.ts';
import { EXIT, exitCodeOf } from '../runner/run/exit-codes.ts';
import { listenForInterrupts } from '../runner/run/interrupt.ts';
import type { Output } from '../runner/run/output/progress.ts';
import { defaultStore, RunFolder } from '../runner/run/storing/run-folder.ts';
import { DEFAULTS } from '../util/defaults.ts';
import { printableOutput } from '../util/printable-output.ts';
import { parseDuration } from '../util/temporal.ts';
import { VERSION } from '../version.ts';
import { checkCommand } from './check-command.ts';
import { CHECK_MODELS, CONSISTENCIES, DELIVERIES } from './check/models.ts';
import { DEFAULT_TIME_LIMIT_MS, type CheckCommandOptions } from './check/options.ts';
import type { FeaturesFlags } from './features-command.ts';
import { findPath, startFolder } from './files.ts';
import type { HostileFlags } from './hostile-command.ts';
import { initCommand } from './init-command.ts';
import { listenLocally } from './listen-locally.ts';
import type { LiveOptions } from './live-command.ts';
import { addMaelstromTest, restoreHyphens } from './maelstrom-flags.ts';
import { flagOf, FLAGS, readSettings, SIM_FLAGS } from './options.ts';
import { addRun } from './run-flags.ts';
import type { ShrinkFlags } from './shrink-command.ts';

export interface CliIo {
  readonly output: Output;
  readonly printError: (text: string) => void;
}

const EXIT_HELP = `
Exit codes: 0 valid, 1 invalid, 2 unknown or interrupted, 254 invalid arguments or input, 255 crash.`;

/** Example command lines. A test checks that every command has an example, and that the parser accepts each example. */
const EXAMPLES = [
  'run chaos/test.mjs --nemesis partition,kill --time-limit 2m',
  'test -w broadcast --bin ./broadcast.py --node-count 5 --time-limit 20 --rate 10 --nemesis partition',
  'shrink store/latest',
  'init chaos',
  'features --seed 7',
  'hostile --time-limit 40s',
  'check history.edn --model list-append --isolation serializable',
  'analyze store/latest --test chaos/test.mjs',
  'live --nodes 3',
  'serve --port 8080',
];

function exampleOf(command: Command): string {
  const name = command.parent === null ? 'run' : command.name();
  return `\nExample:\n  seaworthy-chaos ${EXAMPLES.find((line) => line.startsWith(`${name} `))}`;
}

/** Runs a command line; returns the exit code. */
export async function runCli(args: readonly string[], given: CliIo): Promise<number> {
  const io: CliIo = {
    output: printableOutput(given.output),
    printError: (text) => given.printError(printable(text)),
  };
  let code: number = EXIT.valid;
  const program = makeProgram(io, (exitCode) => (code = exitCode));
  program.hook('preAction', () => {
    const variables = unknownVariables(process.env);
    if (variables.length > 0) throw new ChaosError('bad_arguments', variables.join('; '));
  });
  const command = program.commands.find((each) => each.name() === args[0]);
  try {
    const words = command?.name() === 'test' ? restoreHyphens(command, args, io.printError) : args;
    await program.parseAsync(words, { from: 'user' });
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
    .addHelpText('after', EXIT_HELP)
    .addHelpText('afterAll', ({ command }) => exampleOf(command));
  addRun(program).action(async (file: string | undefined, flags: Record<string, unknown>) => {
    exit(await runIn(file, flags, { output, printError }));
  });
  addMaelstromTest(program).action(async (args: string[], flags: Record<string, unknown>) => {
    const { seriesOfMaelstrom } = await import('./maelstrom-command.ts');
    const { runSeries } = await import('./run-command.ts');
    exit(await runSeries(await seriesOfMaelstrom(args, flags, output), output));
  });
  program
    .command('shrink')
    .description(
      'Finds a short plan of faults that reproduces the violation of a stored run, and measures how often that plan fails.',
    )
    .argument('<run>', 'directory of an invalid run')
    .option('--test <file>', 'test file of the run (default: the file that the original command named)')
    .option('--variant <name>', 'with --test: a test that the file exports by name')
    .option(
      '--shrink-runs <number>',
      `maximum number of runs (default: as many as fit into about five minutes, at most ${DEFAULTS.shrinkRuns})`,
    )
    .action(async (path: string, flags: ShrinkFlags) => {
      exit(await (await import('./shrink-command.ts')).shrinkCommand(path, flags, output));
    });
  program
    .command('init')
    .description('Writes a working sample test that you can adapt.')
    .argument('[folder]', 'folder for the sample test', 'chaos')
    .action((folder: string) => initCommand(folder, print));
  program
    .command('features')
    .description(
      'Checks locks, leases and watches while a local cluster is repeatedly restored and recovered.',
    )
    .option('--seed <number>', 'seed for the order of events and the clients (default: random)', toSeed)
    .action(async (flags: FeaturesFlags) => {
      const { featuresCommand } = await import('./features-command.ts');
      exit(await featuresCommand(flags, print));
    });
  program
    .command('hostile')
    .description('Runs misbehaving clients against a local cluster and checks that it keeps working.')
    .addOption(
      new Option('--time-limit <duration>', 'total duration, such as 40s')
        .argParser(toMs)
        .default(300_000, '5m'),
    )
    .option('--seed <number>', 'seed for the choices of the clients (default: random)', toSeed)
    .option('--only <kinds>', 'comma-separated kinds of clients (default: all)')
    .option('--json', 'print the results as JSON', false)
    .action(async (flags: HostileFlags) => {
      const { hostileCommand } = await import('./hostile-command.ts');
      exit(await hostileCommand(flags, print));
    });
  program
    .command('check')
    .description('Checks a recorded history: JSON, a Jepsen history, or a log from the tests of Porcupine.')
    .argument('<history>', 'history file, or - for standard input')
    .requiredOption('--model <model>', `data type or workload of the history: ${CHECK_MODELS.join(', ')}`)
    .addOption(
      new Option('--consistency <model>', 'with set, queue and counter: what the system promises').choices(
        CONSISTENCIES,
      ),
    )
    .addOption(
      new Option('--delivery <guarantee>', 'with queue: how often an element may be delivered').choices(
        DELIVERIES,
      ),
    )
    .option('--isolation <level>', 'with list-append and rw-register: a level such as serializable')
    .option('--commit-order <field>', "the field of ok events that holds the database's commit order")
    .option('--total <number>', 'with bank: the sum of all balances (default: the sum in the first read)')
    .option('--negative-balances', 'with bank: a balance may be below 0')
    .addOption(new Option('--format <name>', 'file format (default: detected)').choices(HISTORY_FORMATS))
    .option(
      '--encoding <name>',
      'of a file without a byte order mark: utf-8 (default), utf-16le, latin1, ...',
    )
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
    .option(
      '--time-limit <duration>',
      `stop the search after this time (default: ${DEFAULT_TIME_LIMIT_MS / 60_000}m)`,
      toMs,
    )
    .action(async (file: string, { timeLimit, ...flags }: CheckFlags) => {
      exit(await checkUntilInterrupted(file, { ...flags, timeLimitMs: timeLimit, print }, printError));
    });
  program
    .command('analyze')
    .description('Checks a stored run again and updates its results and report.')
    .argument('<run>', 'directory of the run')
    .option('--test <file>', 'test file of the run, if it has a workload of its own')
    .option('--variant <name>', 'with --test: a test that the file exports by name')
    .option(
      '--isolation <level>',
      'judge transactions by this isolation level instead of the one that the run used',
    )
    .action(async (path: string, flags: { test?: string; variant?: string; isolation?: string }) => {
      const { analyzeRun } = await import('../seaworthy/system/analyze-run.ts');
      const { summarize } = await import('../runner/run/output/summary.ts');
      const { loadTest } = await import('../runner/test-file/load-test.ts');
      const { workloadOf } = await import('../runner/test-file/to-experiment.ts');
      const { test, variant } = flags;
      const { isolation } = readSettings({ isolation: flags.isolation }, FLAGS);
      if (test === undefined && variant !== undefined)
        throw new ChaosError('bad_arguments', '--variant: requires --test');
      const folder = new RunFolder(resolve(path));
      const definition = test === undefined ? undefined : await loadTest(findPath(test), variant);
      // A built-in workload is taken from the stored run and not from the test file, because flags may have changed it.
      const workload = typeof definition?.workload === 'object' ? workloadOf(definition) : undefined;
      const { experiment, results } = await analyzeRun(folder, {
        workload,
        isolation,
        logs: definition?.system?.logs,
      });
      print(summarize(experiment, results, folder.file('report')));
      exit(exitCodeOf(results.verdict));
    });
  program
    .command('live')
    .description('Starts a cluster under load, with a web page to observe it and inject faults.')
    .option('--nodes <number>', 'number of nodes', toNodes, 5)
    .option('--port <number>', 'port of the page, on localhost; 0 picks a free port', toPort, 8090)
    .option('--rate <number>', 'operations per second', Number, 100)
    .option('--env <where>', ENVIRONMENT_CHOICES.join(', '), 'local')
    .action(async (options: Omit<LiveOptions, 'signal' | 'print'>) => {
      const { liveCommand } = await import('./live-command.ts');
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
  readonly timeLimit?: number;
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
    return await checkCommand(file, {
      ...options,
      signal: interrupt.signal,
      releaseInterrupt: () => interrupt.dispose(),
    });
  } finally {
    interrupt.dispose();
  }
}

async function runIn(
  file: string | undefined,
  flags: Readonly<Record<string, unknown>>,
  io: CliIo,
): Promise<number> {
  if (flags['env'] === 'sim') {
    if (file === undefined) return await (await import('./sim-command.ts')).simCommand(flags, io);
    throw new ChaosError('bad_arguments', '--env sim takes no experiment file; use --plan for a plan');
  }
  const [stray] = SIM_FLAGS.filter((name) => flags[name] !== undefined);
  if (stray !== undefined) throw new ChaosError('bad_arguments', `${flagOf(stray)} requires --env sim`);
  const { runSeries, seriesOfRun } = await import('./run-command.ts');
  return await runSeries(await seriesOfRun(file, flags), io.output);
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
  const { createStoreServer } = await import('./serve-command.ts');
  const server = createStoreServer(store);
  const interrupt = listenForInterrupts(() => undefined);
  try {
    const actual = await listenLocally(server, port);
    print(`Serving the runs in ${store} at http://127.0.0.1:${actual}/ (Ctrl-C to stop)`);
    if (!interrupt.signal.aborted) await once(interrupt.signal, 'abort');
  } finally {
    interrupt.dispose();
    server.closeAllConnections();
    server.close();
  }
}
