import { StorageError } from '@seaworthy/storage-fs';
import { describeInspection, inspectStorage } from '@seaworthy/storage-fs/internal';
import type { Command } from 'commander';

import { otherProgramIn } from '../server/directory-kind.ts';
import { newCommand, parse } from './command-line.ts';
import { EXIT, exitCodeOf } from './exit-codes.ts';

function inspectCommand(): Command {
  return newCommand(
    'inspect',
    `Prints a node's identity, log and snapshots, and verifies their checksums.
Changes nothing. If the node is running, a write in progress may look torn.`,
  )
    .argument('<DIR>')
    .option('--json', 'Print the result as JSON');
}

/** `seaworthy-server inspect`: resolves with 0 for a sound directory, and with 65 for a directory with problems. */
export async function inspect(argv: readonly string[]): Promise<number> {
  const command = inspectCommand();
  const exitCode = parse(command, argv);
  if (exitCode !== null) return exitCode;
  const directory = command.args[0] as string;
  try {
    const inspection = await inspectStorage(directory);
    const other = await otherProgramIn(directory);
    if (other !== null) process.stderr.write(`seaworthy-server inspect: ${other}\n`);
    const text =
      command.getOptionValue('json') === true
        ? `${JSON.stringify(inspection, null, 2)}\n`
        : describeInspection(inspection);
    process.stdout.write(text);
    return inspection.problems.length === 0 ? EXIT.ok : EXIT.data;
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    process.stderr.write(`seaworthy-server inspect: ${error.message}\n`);
    return exitCodeOf(error);
  }
}
