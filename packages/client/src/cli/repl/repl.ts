import { createInterface, type Interface } from 'node:readline';
import type { Command } from 'commander';
import type { Client } from '../../client.ts';
import { completeLine } from '../commands/completion.ts';
import { addCommands } from '../commands/index.ts';
import type { CommandContext } from '../context.ts';
import { EXIT, UsageError, type CliIo } from '../io.ts';
import type { Printer } from '../output/printer.ts';
import { codeOf, newProgram } from '../parser.ts';
import { listenToSignals } from '../signals.ts';
import { History } from './history.ts';
import { splitWords } from './words.ts';

/**
 * Reads commands line by line: from a terminal with a prompt, history and completion, else until the input ends.
 * A command that fails does not end it. Returns the code of the first command that failed or was called in the wrong
 * way; from a terminal, always 0.
 */
export async function runRepl(
  client: Client,
  io: CliIo,
  printer: Printer,
  timeoutMs: number | undefined,
): Promise<number> {
  const terminal = io.stdin.isTTY === true;
  const repl = new Repl(client, io, printer, timeoutMs);
  const history = terminal ? new History(io.env) : undefined;
  const lines = createInterface({
    input: io.stdin,
    terminal,
    ...(terminal ? { output: io.stdout, prompt: 'seaworthy> ', completer: repl.complete } : {}),
    ...(history === undefined ? {} : { history: history.read() }),
  });
  if (terminal) greet(lines, io, repl, client);
  for await (const line of lines) {
    history?.add(line);
    await repl.run(line);
    if (repl.ended) break;
    if (terminal) lines.prompt();
  }
  lines.close();
  return terminal ? EXIT.ok : repl.exitCode;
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

  /** Ends the command that runs; false if there is none. */
  interrupt(): boolean {
    this.#onInterrupt?.();
    this.#running?.abort();
    return this.#running !== undefined;
  }

  readonly complete = (line: string): [string[], string] =>
    completeLine(this.#program(new AbortController().signal), line);

  async run(line: string): Promise<void> {
    try {
      const words = splitWords(line);
      if (words.length === 0 || words[0]?.startsWith('#') === true) return;
      this.#running = new AbortController();
      await this.#program(this.#running.signal).parseAsync(words, { from: 'user' });
    } catch (error) {
      const code = codeOf(error, this.#printer);
      if (code !== EXIT.ok && this.exitCode === EXIT.ok) this.exitCode = code;
    } finally {
      this.#running = undefined;
    }
  }

  /** A new parser for every line, because commander keeps the options of the previous one. */
  #program(signal: AbortSignal): Command {
    const program = newProgram('seaworthy', this.#io, this.#printer)
      .usage('<command>')
      .helpOption(false)
      .addHelpText('after', '\nQuote values that contain spaces: put greeting "hello, world"');
    addCommands(program, {
      client: () => this.#client,
      printer: () => this.#printer,
      stdin: () => {
        throw new UsageError('name a file: the commands come from standard input');
      },
      newPassword: () => Promise.reject(new UsageError('passwords are set outside of the prompt')),
      readStdin: () =>
        Promise.reject(
          new UsageError('`-` is not available here, because the commands come from standard input'),
        ),
      // A missing key is an answer; it does not make a script fail.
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
