import { COMMANDS, exampleOf } from './command-list.ts';
import { ENVIRONMENT_PREFIX, fileShape } from './configuration.ts';
import { addOptions, commandFor, described } from './option-reader.ts';
import { path } from './option-types.ts';
import { TOPICS } from './topics.ts';

/** The help of `seaworthy-server run`. */
export function configurationHelp(): string {
  const command = commandFor('seaworthy-server run', 'Runs one node of a cluster.', {});
  for (const [topic, names] of Object.entries(TOPICS))
    addOptions(
      command.optionsGroup(`${topic}:`),
      Object.fromEntries(names.map((name) => [name, fileShape[name]])),
    );
  addOptions(command.optionsGroup('Configuration and help:'), {
    config: fileShape.config,
    'print-config': described(path(), {
      description: 'Print the options that are set or have a fixed default, with their sources, then exit',
    }),
    version: described(path(), { description: 'Print the version and exit' }),
    help: described(path(), { description: 'Print this help and exit' }),
  });
  const others = Object.entries(COMMANDS)
    .filter(([name]) => name !== 'run')
    .map(([name, { summary }]) => `  ${name.padEnd(9)}${summary}`);
  // The other commands come before the options, because the options fill many screens and a new user is looking for
  // `up`.
  command.description(
    `${command.description()}\n\nOther commands (see seaworthy-server COMMAND --help):\n${others.join('\n')}`,
  );
  return `${command.helpInformation()}
Flags override environment variables (${ENVIRONMENT_PREFIX}NODE_ID for --node-id), which override the file.
For an option marked "Replicated", the leader's value applies on all nodes.
${exampleOf('run')}`;
}
