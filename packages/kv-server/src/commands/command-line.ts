import { isGarbled } from '@seaworthy/client/internal';
import { Command, CommanderError } from 'commander';

import { COMMANDS, exampleOf, type CommandName } from '../config/command-list.ts';
import { GARBLED } from '../config/option-reader.ts';
import { EXIT } from './exit-codes.ts';

/** Starts the definition of a command. The caller adds its arguments and flags. */
export function newCommand(name: CommandName, description: string): Command {
  return new Command(`seaworthy-server ${name}`)
    .usage(`${COMMANDS[name].operands} [options]`)
    .description(description.replaceAll('\n', ' '))
    .helpOption('--help', 'Print this help and exit')
    .addHelpText('after', exampleOf(name).trimEnd())
    .showHelpAfterError('See --help.')
    .configureOutput({
      outputError: (text, write) => write(`seaworthy-server ${name}: ${text.replace(/^error: /, '')}`),
    })
    .exitOverride();
}

/** Parses `argv` into `command`. Returns null to go on, or the exit code after printing the help or a mistake. */
export function parse(command: Command, argv: readonly string[]): number | null {
  try {
    const garbled = argv.find(isGarbled);
    if (garbled !== undefined) command.error(`the argument ${garbled} ${GARBLED}`);
    command.parse(argv, { from: 'user' });
    // Commander takes the next word as a flag's value, so `--data-dir --verify` would restore instead of verifying.
    for (const option of command.options)
      if ([command.getOptionValue(option.attributeName())].flat().some((value) => /^--/.test(String(value))))
        command.error(`expected a value after ${option.long}`);
    return null;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    return error.exitCode === 0 ? EXIT.ok : EXIT.configuration;
  }
}
