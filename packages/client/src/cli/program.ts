import { readFileSync } from 'node:fs';
import { Option, type Command } from 'commander';
import type { Client } from '../client.ts';
import { createClient } from '../connect.ts';
import { unknownVariables } from '../util/variables.ts';
import { accessOf, readTls, textIn, type AccessOptions } from './access-options.ts';
import { addBench } from './commands/bench.ts';
import { addCompletion } from './commands/completion.ts';
import { addCommands } from './commands/index.ts';
import { examplesOf } from './examples.ts';
import { checkArguments } from './input/text-input.ts';
import { EXIT, readAll, UsageError, type CliIo } from './io.ts';
import { Printer } from './output/printer.ts';
import { codeOf, newProgram, unknownWord } from './parser.ts';
import { mayHaveInput, newPassword } from './password.ts';
import { runRepl } from './repl/repl.ts';
import { listenToSignals } from './signals.ts';
import { timeParser } from './times.ts';

const DEFAULT_ENDPOINTS = '127.0.0.1:7400,127.0.0.1:7401,127.0.0.1:7402';
const DEFAULT_TIMEOUT_MS = 5000;

interface GlobalOptions {
  readonly endpoints: string;
  readonly timeout: number;
  readonly json?: true;
  readonly tlsDir?: string;
  readonly user?: string;
}

/** Runs the command line with its arguments; returns the exit code. */
export async function runCli(args: readonly string[], io: CliIo): Promise<number> {
  let client: Client | undefined;
  let exitCode: number = EXIT.ok;
  // Determined before parsing, because errors in the options are reported as JSON too.
  const printer = new Printer(io, optionsIn(args).includes('--json'));
  const program = globalProgram(io, printer);
  const options = (): GlobalOptions => program.opts<GlobalOptions>();
  let access: AccessOptions = {};
  // Runs before every command, because it may have to prompt for a password.
  program.hook('preAction', async (_, command) => {
    const [unknown] = command === program ? program.args : [];
    if (unknown !== undefined) throw unknownWord(program, unknown);
    const variables = unknownVariables(io.env);
    if (variables.length > 0) throw new UsageError(variables.join('; '));
    if (options().timeout === 0 && !['lock', 'elect'].includes(command.name()))
      throw new UsageError('expected a --timeout above 0; only lock and elect can try without waiting');
    if (command.name() !== 'completion') access = await accessOf(options(), io);
  });
  const newClient = (): Client =>
    createClient({
      endpoints: options().endpoints,
      timeoutMs: options().timeout === 0 ? undefined : givenTimeout(),
      ...access,
    });
  const givenTimeout = (): number | undefined =>
    program.getOptionValueSource('timeout') === 'default' ? undefined : options().timeout;
  addCommands(program, {
    client: () => (client ??= newClient()),
    clientOptions: () => {
      const { endpoints, tlsDir } = options();
      return { endpoints, ...access, ...(tlsDir === undefined ? {} : { tls: readTls(tlsDir) }) };
    },
    printer: () => printer,
    readStdin: () => readStdin(io),
    stdin: () => io.stdin,
    newPassword: (user) => newPassword(io, user),
    mayHaveInput: () => mayHaveInput(io),
    exit: (code) => (exitCode = code),
    signal: () => undefined,
    timeoutMs: givenTimeout,
    stderr: io.stderr,
    onInterrupt: io.onInterrupt,
    onSignal: io.onSignal ?? listenToSignals,
    ownsTerminal: true,
  });
  addBench(program, {
    io,
    printer,
    endpoints: () => options().endpoints,
    access: () => access,
    timeoutMs: () => options().timeout,
    exit: (code) => (exitCode = code),
  });
  addCompletion(program, (text) => printer.text(text));
  // This lets an unknown command reach the hook above. Otherwise commander would complain about its arguments and flags
  // first.
  program
    .allowExcessArguments()
    .allowUnknownOption()
    .action(async () => {
      client = newClient();
      exitCode = await runRepl(client, io, printer, givenTimeout());
    });
  try {
    checkArguments(args, io.env);
    await program.parseAsync(args, { from: 'user' });
    return exitCode;
  } catch (error) {
    return codeOf(error, printer);
  } finally {
    await client?.close();
  }
}

/** The arguments before `--`. The rest belong to a subprocess. */
function optionsIn(args: readonly string[]): readonly string[] {
  const end = args.indexOf('--');
  return end < 0 ? args : args.slice(0, end);
}

async function readStdin({ stdin, stderr }: CliIo): Promise<Uint8Array> {
  if (stdin.isTTY === true) stderr.write('(reading standard input; Ctrl-D ends it)\n');
  return await readAll(stdin);
}

function globalProgram(io: CliIo, printer: Printer): Command {
  return newProgram('seaworthy', io, printer)
    .description(
      'Read and write keys of a Seaworthy cluster. Without a command, start an interactive prompt.',
    )
    .version(version())
    .option(
      '--endpoints <list>',
      'comma-separated servers as host:port; also SEAWORTHY_ENDPOINTS',
      textIn(io.env, 'SEAWORTHY_ENDPOINTS') ?? DEFAULT_ENDPOINTS,
    )
    .addOption(
      new Option('--timeout <time>', 'timeout of a command, such as 500ms, 5s or 1m')
        .argParser(timeParser({ minMs: 0 }))
        .default(DEFAULT_TIMEOUT_MS, `${DEFAULT_TIMEOUT_MS / 1000}s`),
    )
    .option(
      '--tls-dir <dir>',
      'directory with ca.crt and, for a client certificate, tls.crt and tls.key; also SEAWORTHY_TLS_DIR',
      textIn(io.env, 'SEAWORTHY_TLS_DIR'),
    )
    .option(
      '--user <name>',
      'your user name, if access control is on; also SEAWORTHY_USER. The password is read from SEAWORTHY_PASSWORD, or prompted for. To use a token instead, set SEAWORTHY_TOKEN',
    )
    .option('--json', 'print JSON, one object per line')
    .addHelpText(
      'after',
      '\nExit codes: 0 success; 1 failed; 2 invalid arguments; 3 the key or lease does not exist (get, lease),\n' +
        'or the condition does not hold (cas, txn, put --if-absent); 130 interrupted. lock: the exit code of the command.',
    )
    .addHelpText('afterAll', ({ command }) => examplesOf(command))
    .helpCommand(true);
}

declare const SEAWORTHY_VERSION: string | undefined;

function version(): string {
  // The bundle in the container image has no package.json beside it, so its version is compiled in.
  if (typeof SEAWORTHY_VERSION === 'string') return SEAWORTHY_VERSION;
  const file = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
  return (JSON.parse(file) as { version: string }).version;
}
