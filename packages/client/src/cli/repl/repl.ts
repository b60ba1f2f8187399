import { createInterface, type Interface } from 'node:readline';
import type { Command } from 'commander';
import type { Client } from '../../client.ts';
import { toUtf8 } from '../../text/to-utf8.ts';
import { completeLine } from '../commands/completion.ts';
import { addCommands } from '../commands/index.ts';
import type { CommandContext } from '../context.ts';
import { pipedLines } from '../input/piped-lines.ts';
import { checkDecoded } from '../input/text-input.ts';
import { EXIT, UsageError, type CliIo } from '../io.ts';
import type { Printer } from '../output/printer.ts';
import { codeOf, newProgram } from '../parser.ts';
import { listenToSignals } from '../signals.ts';
import { History } from './history.ts';
import { splitWords } from './words.ts';

/**
 * Reads commands line by line. On a terminal it offers a prompt, history and completion. Otherwise it reads until the
 * input ends. A failing command does not end the REPL.
 *
 * Returns the exit code of the first command that failed or was used wrongly. On a terminal, it always returns 0.
 */
export async function runRepl(
  client: Client,
  io: CliIo,
  printer: Printer,
  timeoutMs: number | undefined,
): Promise<number> {
  const repl = new Repl(client, io, printer, timeoutMs);
  if (io.stdin.isTTY !== true) {
    let number = 0;
    for await (const bytes of pipedLines(io.stdin)) {
      const name = `line ${++number}`;
      await repl.run(() => toUtf8(bytes, name).toString());
      if (repl.ended) break;
    }
    return repl.exitCode;
  }
  const history = new History(io.env);
  const lines = createInterface({
    input: io.stdin,
    terminal: true,
    output: io.stdout,
    prompt: 'seaworthy> ',
    completer: repl.complete,
    history: history.read(),
  });
  greet(lines, io, repl, client);
  for await (const line of lines) {
    history.add(line);
    await repl.run(() => checkDecoded(line, 'the line', 'set the terminal to UTF-8'));
    if (repl.ended) break;
    lines.prompt();
  }
  lines.close();
  return EXIT.ok;
}

/** Converts the names of a command and its subcommand to lower case. Keys and values keep their case. */
function lowerCommands(parent: Command, words: readonly string[]): readonly string[] {
  const name = words[0]?.toLowerCase();
  if (name === undefined || parent.commands.length === 0) return words;
  const command =
    name === 'help'
      ? parent
      : parent.commands.find((each) => [each.name(), ...each.aliases()].includes(name));
  return command === undefined ? words : [name, ...lowerCommands(command, words.slice(1))];
}

function greet(lines: Interface, io: CliIo, repl: Repl, client: Client): void {
  io.stdout.write(`Connected to ${client.endpoints.join(', ')}. Type help or exit.\n`);
  lines.on('SIGINT', () => {
    if (repl.interrupt()) return;
    if (lines.line === '') io.stdout.write('\n(type exit or Ctrl-D to quit)\n');
    // Discards the typed line: Ctrl-E moves to its end, Ctrl-U deletes it.
    for (const name of ['e', 'u']) lines.write(null, { ctrl: true, name });
    lines.prompt();
  });
  lines.prompt();
}

class Repl {
  exitCode: number = EXIT.ok;
  ended = false;
  readonly #client: Client;
  readonly #io: CliIo;
  readonly #printer: Printer;
  readonly #timeoutMs: number | undefined;
  #running: AbortController | undefined;
  /** Delivers Ctrl-C as SIGINT, if the running command listens for signals. */
  #onInterrupt: (() => void) | undefined;

  constructor(client: Client, io: CliIo, printer: Printer, timeoutMs: number | undefined) {
    this.#client = client;
    this.#io = io;
    this.#printer = printer;
    this.#timeoutMs = timeoutMs;
  }

  /** Interrupts the running command. Returns false if no command is running. */
  interrupt(): boolean {
    this.#onInterrupt?.();
    this.#running?.abort();
    return this.#running !== undefined;
  }

  readonly complete = (line: string): [string[], string] =>
    completeLine(this.#program(new AbortController().signal), line);

  /** Runs a line. `decode` throws if the line's bytes are not text. */
  async run(decode: () => string): Promise<void> {
    try {
      const line = decode();
      if (/^\s*(#|$)/.test(line)) return;
      const words = splitWords(line, (message) => this.#io.stderr.write(`warning: ${message}\n`));
      this.#running = new AbortController();
      const program = this.#program(this.#running.signal);
      await program.parseAsync(lowerCommands(program, words), { from: 'user' });
    } catch (error) {
      const code = codeOf(error, this.#printer);
      if (code !== EXIT.ok && this.exitCode === EXIT.ok) this.exitCode = code;
    } finally {
      this.#running = undefined;
    }
  }

  /** Creates a new parser for every line, because commander would keep the options from the previous line. */
  #program(signal: AbortSignal): Command {
    const program = newProgram('seaworthy', this.#io, this.#printer)
      .usage('<command>')
      .helpOption(false)
      .addHelpText(
        'after',
        '\nQuote values that contain spaces: put greeting "hello, world"\nJSON, and text in \'…\', is taken as it is.',
      );
    addCommands(program, {
      client: () => this.#client,
      printer: () => this.#printer,
      stdin: () => {
        throw new UsageError('name a file, because the commands come from standard input');
      },
      newPassword: () =>
        Promise.reject(
          new UsageError('a password cannot be set at the prompt; run this command from the shell'),
        ),
      readStdin: () =>
        Promise.reject(
          new UsageError('`-` is not available here, because the commands come from standard input'),
        ),
      // A missing key is a valid answer, so it does not make a script fail.
      exit: (code) => {
        if (code !== EXIT.no && this.exitCode === EXIT.ok) this.exitCode = code;
      },
      signal: () => signal,
      timeoutMs: () => this.#timeoutMs,
      stderr: this.#io.stderr,
      onSignal: this.#onSignal,
      ownsTerminal: false,
    });
    program
      .command('exit')
      .alias('quit')
      .description('leave')
      .action(() => {
        this.ended = true;
      });
    return program;
  }

  readonly #onSignal: CommandContext['onSignal'] = (run) => {
    this.#onInterrupt = () => {
      run('SIGINT');
    };
    const ignoreSignals = (this.#io.onSignal ?? listenToSignals)((signal) => {
      // A signal meant to end the process also ends the REPL, once the command has finished.
      if (signal === 'SIGTERM' || signal === 'SIGHUP') this.ended = true;
      run(signal);
    });
    return () => {
      this.#onInterrupt = undefined;
      ignoreSignals();
    };
  };
}
