import type { Readable } from 'node:stream';

import type { Client } from '../client.ts';
import type { CallOptions } from '../options.ts';
import type { CliIo, OnSignal } from './io.ts';
import type { Printer } from './output/printer.ts';

/** What the commands work with. */
export interface CommandContext {
  readonly client: () => Client;
  readonly printer: () => Printer;
  /** What stands for the value `-`. */
  readonly readStdin: () => Promise<Uint8Array>;
  /** Where lines come from that are to be imported. */
  readonly stdin: () => Readable;
  /** A password that is to be set, from the terminal or else standard input. */
  readonly newPassword: (user: string) => Promise<string>;
  /** The command ended with this code. */
  readonly exit: (code: number) => void;
  /** Ends the command before its time. */
  readonly signal: () => AbortSignal | undefined;
  /** How long a command may take, if the user said so. */
  readonly timeoutMs: () => number | undefined;
  /** Where progress is shown. */
  readonly stderr: CliIo['stderr'];
  /** As {@link CliIo.onInterrupt}, where the command is all that runs. */
  readonly onInterrupt?: CliIo['onInterrupt'];
  /** As {@link CliIo.onSignal}; in the prompt, Ctrl-C is one of them. */
  readonly onSignal: OnSignal;
  /** Whether the command has the terminal to itself, and not a prompt. */
  readonly ownsTerminal: boolean;
}

/** The options of a call that ends when the command is interrupted. */
export function callOptions(context: CommandContext): CallOptions {
  return { signal: context.signal() };
}
