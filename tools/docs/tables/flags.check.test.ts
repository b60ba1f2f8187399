import { codeSpans } from '@seaworthy/test-support';
import { it } from 'vitest';

import { runCli } from '../../../packages/chaos/src/cli/program.ts';
import { commandsOf } from '../../../packages/client/src/cli/commands-in-help.test.support.ts';
import { factsOf } from '../../../packages/kv-server/src/config/option-reader.ts';
import { configurationSchema } from '../../../packages/kv-server/src/config/schema.ts';
import { TOPICS } from '../../../packages/kv-server/src/config/topics.ts';
import { USAGE } from '../../../packages/porcupine/src/cli/command.ts';
import { code, inOrderOf, listNames, PageTables } from './page-tables.test.support.ts';

/** What `seaworthy-chaos --help` lists in a column, sorted: subcommands or flags. */
async function listedInHelp(command: readonly string[], pattern: RegExp): Promise<string[]> {
  let help = '';
  await runCli([...command, '--help'], {
    output: { isTerminal: false, columns: 80, write: (text) => (help += text) },
    printError: (text) => (help += text),
  });
  return [...(help.match(pattern) ?? [])].sort();
}

it('the manual lists the commands and flags of seaworthy-chaos', async () => {
  const page = new PageTables('docs/reference/chaos.md');
  const commands = await listedInHelp([], /(?<=^ {2})(?!help)[a-z]+(?= )/gm);
  listNames(page.all('command'), commands);
  const topicsOfRun = [
    'System',
    'Workload',
    'Faults',
    'Runs and results',
    'Only for Seaworthy',
    'Simulation',
  ];
  for (const command of commands)
    listNames(
      (command === 'run' ? topicsOfRun : [code(command)]).flatMap((section) => page.all('flag', section)),
      await listedInHelp([command], /(?<=^ {2}(?:-[^h], )?)--[a-z-]+/gm),
    );
  await page.expectUpToDate();
});

it('the manual lists the commands and flags of seaworthy', async () => {
  const page = new PageTables('docs/reference/cli.md');
  const flagsOf = new Map(await commandsOf());
  const commandIn = (usage = ''): string => /^[a-z -]+/.exec(usage)?.[0].trim() ?? '';
  listNames(page.all('flag'), flagsOf.get('') ?? []);
  flagsOf.delete('');
  listNames(page.all('command'), flagsOf.keys(), commandIn);
  for (const row of page.all('command').flatMap(({ rows }) => rows))
    row[2] = inOrderOf(row[2], flagsOf.get(commandIn(codeSpans(row[0])[0])) ?? []).join(' ');
  await page.expectUpToDate();
});

it('the manual lists the flags of porcupine', async () => {
  const page = new PageTables('docs/reference/checker.md');
  listNames(
    page.all('option', 'Command'),
    USAGE.match(/(?<=^ {2})--(?!help|version)[a-z-]+(?: [A-Z]+)?/gm) ?? [],
  );
  await page.expectUpToDate();
});

it('the manual lists the options of the server', async () => {
  const page = new PageTables('docs/reference/configuration.md');
  for (const [topic, names] of Object.entries(TOPICS))
    page.first('flag', topic).rows = names.map((name) => {
      const {
        description,
        placeholder,
        default: fallback,
        defaultText,
      } = factsOf(configurationSchema.shape[name]);
      const flag = placeholder === undefined ? `--${name}` : `--${name} <${placeholder}>`;
      // Escape `<`, because Markdown would treat a placeholder as an HTML tag, and hide it.
      return [code(flag), defaultText?.replaceAll('<', '\\<') ?? code(String(fallback)), description];
    });
  await page.expectUpToDate();
});
