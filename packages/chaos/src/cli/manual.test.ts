import { ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { EXIT, RUN_FILES, WORKLOAD_NAMES } from '../index.ts';
import { NEMESIS_NAMES } from '../runner/nemesis/faults/index.ts';
import { runCli } from './program.ts';

/** What `--help` lists in a column, sorted: subcommands or flags. */
async function listedInHelp(command: readonly string[], pattern: RegExp): Promise<string[]> {
  let help = '';
  await runCli([...command, '--help'], {
    output: { isTerminal: false, columns: 80, write: (text) => (help += text) },
    printError: (text) => (help += text),
  });
  return [...(help.match(pattern) ?? [])].sort();
}

describe('the manual', async () => {
  const page = ManualPage.read('reference/chaos.md');
  const commands = await listedInHelp([], /(?<=^ {2})(?!help)[a-z]+/gm);

  it('lists the commands', () => {
    expect(page.section('Commands').names()).toEqual(commands);
  });

  it.each(commands)('lists the flags of %s', async (command) => {
    const flags = await listedInHelp([command], /(?<=^ {2})--[a-z-]+/gm);
    const heading = `\`${command}\``;
    expect(page.text.includes(`## ${heading}`) ? page.section(heading).names() : []).toEqual(flags);
  });

  it.each([
    ['faults', 'chaos-faults.md', 'Kinds', [...NEMESIS_NAMES, 'kill:ROLE', 'pause:ROLE', 'power-loss:ROLE']],
    ['workloads', 'chaos-workloads.md', 'Kinds', WORKLOAD_NAMES],
    ['files of a run', 'chaos.md', 'Stored runs and histories', Object.values(RUN_FILES)],
  ])('lists the %s', (_what, file, heading, names) => {
    expect(ManualPage.read(`reference/${file}`).section(heading).names()).toEqual([...names].sort());
  });

  it('says what each exit code means', () => {
    const rows = ManualPage.read('reference/chaos-verdicts.md').section('Exit codes').rows();
    const meanings: Record<keyof typeof EXIT, RegExp> = {
      valid: /^valid:/,
      invalid: /^invalid:/,
      unknown: /^unknown:/,
      badArguments: /^invalid arguments/,
      crash: /^a crash/,
    };
    const expected = Object.entries(meanings).map(([name, meaning]): unknown[] => [
      `\`${EXIT[name as keyof typeof EXIT]}\``,
      expect.stringMatching(meaning),
    ]);
    expect(rows).toEqual(expected);
  });
});
