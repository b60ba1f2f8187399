#!/usr/bin/env node
import { unknownVariables } from '@seaworthy/client/internal';

import { EXIT } from './commands/exit-codes.ts';
import { COMMANDS, type CommandName } from './config/command-list.ts';

type Command = (argv: readonly string[]) => number | Promise<number>;

/**
 * Each command imports only what it needs, because loading all modules would take longer than the rest of the start.
 */
const LOADERS: Record<CommandName, () => Promise<Command>> = {
  run: async () => (await import('./commands/run/run.ts')).run,
  up: async () => (await import('./commands/up/up.ts')).up,
  inspect: async () => (await import('./commands/inspect.ts')).inspect,
  recover: async () => (await import('./commands/recover/recover.ts')).recover,
  restore: async () => (await import('./commands/restore/restore.ts')).restore,
  history: async () => (await import('./commands/archive/history.ts')).history,
  certs: async () => (await import('./commands/certs/certs.ts')).certs,
};

function usage(): string {
  const all = {
    ...COMMANDS,
    '<command>': { operands: '--help', summary: 'show the flags of a command, and an example' },
  };
  const lines = Object.entries(all).map(
    ([name, { operands, summary }]) => `seaworthy-server ${`${name} ${operands}`.padEnd(21)}${summary}`,
  );
  return `Usage: ${lines.join('\n       ')}\n`;
}

async function main([command = 'run', ...rest]: readonly string[]): Promise<number> {
  if (Object.hasOwn(LOADERS, command)) {
    const argv = rest.length === 1 && rest[0] === '-h' ? ['--help'] : rest;
    // `run` reports unknown variables together with the other mistakes of its configuration.
    const mistakes = command === 'run' || argv.includes('--help') ? [] : unknownVariables(process.env);
    for (const mistake of mistakes) process.stderr.write(`seaworthy-server: ${mistake}\n`);
    if (mistakes.length > 0) return EXIT.configuration;
    const perform = await LOADERS[command as CommandName]();
    return await perform(argv);
  }
  if (command === 'help') {
    const [topic = ''] = rest;
    if (Object.hasOwn(LOADERS, topic)) return await main([topic, '--help']);
    process.stdout.write(usage());
    return EXIT.ok;
  }
  if (command.startsWith('-')) return await main(['run', command, ...rest]);
  process.stderr.write(`seaworthy-server: there is no command ${JSON.stringify(command)}\n${usage()}`);
  return EXIT.configuration;
}

process.exit(await main(process.argv.slice(2)));
