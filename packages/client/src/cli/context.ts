import type { Readable } from 'node:stream';

import type { Client } from '../client.ts';
import type { CallOptions, ClientOptions } from '../options.ts';
import type { CliIo, OnSignal } from './io.ts';
import type { Printer } from './output/printer.ts';

/** The services that a command gets from the command line or the REPL. */
export interface CommandContext {
  readonly client: () => Client;
  /** The options of the client, with the files that `--tls-dir` has now. Absent in the REPL. */
  readonly clientOptions?: () => ClientOptions;
  readonly printer: () => Printer;
  /** Reads the data for an argument given as `-`. */
  readonly readStdin: () => Promise<Uint8Array>;
  /** The input stream of `import`. */
  readonly stdin: () => Readable;
  /** Reads a new password from the terminal, or else from standard input. */
  readonly newPassword: (user: string) => Promise<string>;
  /** Whether standard input offers data or stays open. Absent in the REPL, whose input is its commands. */
  readonly mayHaveInput?: () => Promise<boolean>;
  /** Sets the exit code. */
  readonly exit: (code: number) => void;
  /** Aborted when the REPL cancels the command. */
  readonly signal: () => AbortSignal | undefined;
  /** The timeout, if the user gave one. */
  readonly timeoutMs: () => number | undefined;
  /** Where progress is shown. */
  readonly stderr: CliIo['stderr'];
  /** Same as {@link CliIo.onInterrupt}. Absent in the REPL. */
  readonly onInterrupt?: CliIo['onInterrupt'];
  /** Same as {@link CliIo.onSignal}. In the REPL, Ctrl-C counts as SIGINT. */
  readonly onSignal: OnSignal;
  /** False in the REPL, which keeps the terminal for itself. */
  readonly ownsTerminal: boolean;
}

/** The options of a call that ends when the command is interrupted. */
export function callOptions(context: CommandContext): CallOptions {
  return { signal: context.signal() };
}
