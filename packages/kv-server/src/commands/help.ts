import { Command } from 'commander';

import { COMMANDS, exampleOf, type CommandName } from '../config/command-list.ts';

/** A flag in the format of `parseArgs`, with its help text. */
interface Flag {
  readonly type: 'string' | 'boolean';
  readonly default?: string | boolean;
  /** The name of the flag's value in the help. */
  readonly placeholder?: string;
  readonly description: string;
}

/** Builds the help of a command from the flags that the command parses. */
export function helpOf(
  name: CommandName,
  description: string,
  flags: Readonly<Record<string, Flag>>,
): string {
  const command = new Command(`seaworthy-server ${name}`)
    .usage(`${COMMANDS[name].operands} [options]`)
    .description(description.replaceAll('\n', ' '))
    .helpOption('--help', 'Print this help and exit');
  for (const [flag, { placeholder, description: text, default: fallback }] of Object.entries(flags))
    command.option(
      placeholder === undefined ? `--${flag}` : `--${flag} <${placeholder}>`,
      typeof fallback === 'string' ? `${text} (default: ${fallback})` : text,
    );
  return command.helpInformation() + exampleOf(name);
}
