import { StorageError } from '@seaworthy/storage-fs';
import { describeInspection, inspectStorage } from '@seaworthy/storage-fs/internal';

import { otherProgramIn } from '../server/directory-kind.ts';
import { EXIT, exitCodeOf } from './exit-codes.ts';
import { helpOf } from './help.ts';

const OPTIONS = {
  json: { type: 'boolean', description: 'Print the result as JSON' },
} as const;

const USAGE = helpOf(
  'inspect',
  `Prints a node's identity, log and snapshots, and verifies their checksums.
Changes nothing. If the node is running, a write in progress may look torn.`,
  OPTIONS,
);

/** `seaworthy-server inspect`: resolves with 0 for a sound directory, and with 65 for a directory with problems. */
export async function inspect(argv: readonly string[]): Promise<number> {
  if (argv.includes('--help')) {
    process.stdout.write(USAGE);
    return EXIT.ok;
  }
  const directories = argv.filter((word) => !word.startsWith('--'));
  const strange = argv.find((word) => word.startsWith('--') && !Object.hasOwn(OPTIONS, word.slice(2)));
  const [directory] = directories;
  if (strange !== undefined || directory === undefined || directories.length > 1) {
    const what = strange === undefined ? 'expected one directory' : `unknown flag ${strange}`;
    process.stderr.write(`seaworthy-server inspect: ${what}\n${USAGE}`);
    return EXIT.configuration;
  }
  try {
    const inspection = await inspectStorage(directory);
    const other = await otherProgramIn(directory);
    if (other !== null) process.stderr.write(`seaworthy-server inspect: ${other}\n`);
    const text = argv.includes('--json')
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
