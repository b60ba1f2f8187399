import { Command, CommanderError } from 'commander';
import { suggestionFor } from '../util/nearest.ts';
import { EXIT, UsageError, type CliIo, type ExitCode } from './io.ts';
import type { Printer } from './output/printer.ts';

/** Reports an error and returns its exit code; commander has already printed its own errors. */
export function codeOf(error: unknown, printer: Printer): ExitCode {
  if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
  return printer.error(error);
}

/** The error for a command or flag that `program` does not have. It is worded like commander's own errors. */
export function unknownWord(program: Command, word: string): UsageError {
  const help = program.createHelp();
  const isFlag = word.startsWith('-');
  const known = isFlag
    ? help.visibleOptions(program).flatMap(({ long }) => long ?? [])
    : help.visibleCommands(program).flatMap((command) => [command.name(), ...command.aliases()]);
  const meant = suggestionFor(word.replace(/=.*/s, ''), known);
  const advice = meant === undefined ? '; see seaworthy --help' : ` (Did you mean ${meant}?)`;
  return new UsageError(`unknown ${isFlag ? 'option' : 'command'} '${word}'${advice}`);
}

/** Creates a commander program that prints through `printer`, and never exits the process. */
export function newProgram(name: string, io: CliIo, printer: Printer): Command {
  return new Command(name)
    .exitOverride()
    .showSuggestionAfterError()
    .addHelpText('beforeAll', ({ error, command }) => {
      // Commander responds to `help` with an unknown command by printing the whole help. This is the only hook from
      // which to report an error instead.
      const [first, name] = command.args;
      if (error && first === 'help' && name !== undefined) throw unknownWord(command, name);
      return '';
    })
    .configureOutput({
      writeOut: (text) => {
        printer.text(text);
      },
      writeErr: (text) => {
        io.stderr.write(text);
      },
      outputError: (text, writeErr) => {
        const message = text
          .trim()
          .replace(/^error: /, '')
          // Commander quotes surplus arguments, which may be a password or a secret value.
          .replace(/^(too many arguments.*? but got \d+): .*/s, '$1.')
          .replaceAll(/\s*\n\s*/g, ' ');
        if (printer.json) writeErr(`${JSON.stringify({ error: message, code: 'usage' })}\n`);
        else writeErr(`error: ${message} (usage)\n`);
      },
    });
}
