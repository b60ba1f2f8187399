import { PassThrough } from 'node:stream';

import { Command } from 'commander';

import { runCli as runChaos } from '../../../packages/chaos/dist/cli/program.js';
import { runCli as runClient } from '../../../packages/client/dist/cli/program.js';
import { history } from '../../../packages/kv-server/dist/commands/archive/history.js';
import { certs } from '../../../packages/kv-server/dist/commands/certs/certs.js';
import { inspect } from '../../../packages/kv-server/dist/commands/inspect.js';
import { recover } from '../../../packages/kv-server/dist/commands/recover/recover.js';
import { restore } from '../../../packages/kv-server/dist/commands/restore/restore.js';
import { upHelp } from '../../../packages/kv-server/dist/commands/up/up-options.js';
import { configurationHelp } from '../../../packages/kv-server/dist/config/configuration-help.js';
import { COMMANDS } from '../../../packages/kv-server/dist/config/command-list.js';
import { USAGE as PORCUPINE_HELP } from '../../../packages/porcupine/dist/cli/command.js';
import type { Names } from './name-list.ts';

type Entry = [command: string, flags: string[]];

/** The commands of the four programs, with their flags. */
export async function commandNames(): Promise<Names> {
  const stream = new PassThrough();
  const ignore = (): void => undefined;
  const output = { isTerminal: false, columns: 80, write: ignore };
  const entries: Entry[] = [
    ...(await commanderEntries(() =>
      runClient(['--version'], { stdin: stream, stdout: stream, stderr: stream, env: {} }),
    )),
    ...(await commanderEntries(() => runChaos(['--version'], { output, printError: ignore }))),
    ...(await serverEntries()),
    ['porcupine check', flagsIn(PORCUPINE_HELP)],
  ];
  return new Map(entries.map(([command, flags]) => [`command ${command}`, flags]));
}

/** Reads a program's parser, because its help leaves out hidden commands and flags. */
async function commanderEntries(run: () => Promise<number>): Promise<Entry[]> {
  const entries: Entry[] = [];
  const visit = (command: Command, path: string): void => {
    entries.push([path, command.options.flatMap(({ short, long }) => [short ?? [], long ?? []].flat())]);
    for (const child of command.commands)
      for (const name of [child.name(), ...child.aliases()]) visit(child, `${path} ${name}`);
  };
  await withMethod(Command.prototype, 'parseAsync', run, function (this: Command) {
    visit(this, this.name());
  });
  return entries;
}

async function serverEntries(): Promise<Entry[]> {
  const helps: Record<string, string> = { run: configurationHelp(), up: upHelp(), help: '' };
  for (const [name, command] of Object.entries({ certs, history, inspect, recover, restore }))
    await withMethod(
      process.stdout,
      'write',
      () => command(['--help']),
      (text: string) => (helps[name] = (helps[name] ?? '') + text),
    );
  return [...Object.keys(COMMANDS), 'help'].map((name) => {
    const help = helps[name];
    if (help === undefined) throw new Error(`add the help of seaworthy-server ${name} to ${import.meta.url}`);
    return [`seaworthy-server ${name}`, flagsIn(help)];
  });
}

/** The flags that a help text defines in its usage line or its table. A mention in a description does not count. */
function flagsIn(help: string): string[] {
  return (help.match(/^Usage: .*|^ {2}--\S+/gm) ?? []).join(' ').match(/--[\w-]+/g) ?? [];
}

/**
 * Replaces a method while `run` runs. This code runs outside Vitest when a release is recorded, so it cannot use
 * Vitest's spies.
 */
async function withMethod(
  target: object,
  name: string,
  run: () => unknown,
  replacement: unknown,
): Promise<void> {
  const original: unknown = Reflect.get(target, name);
  Reflect.set(target, name, replacement);
  try {
    await run();
  } finally {
    Reflect.set(target, name, original);
  }
}
