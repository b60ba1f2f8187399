import { describeInspection, inspectStorage, StorageError } from '@seaworthy/storage-fs';

import { otherProgramIn } from '../server/directory-kind.ts';
import { EXIT, exitCodeOf } from './exit-codes.ts';

const USAGE = `Usage: seaworthy-server inspect <data directory> [--json]

Prints a node's identity, log and snapshots, and verifies their checksums.
Changes nothing. If the node is running, a write in progress may look torn.
`;

/** `seaworthy-server inspect`: resolves with 0 for a sound directory, 65 for one with problems. */
export async function inspect(argv: readonly string[]): Promise<number> {
  if (argv.includes('--help')) {
    process.stdout.write(USAGE);
    return EXIT.ok;
  }
  const directories = argv.filter((word) => !word.startsWith('--'));
  const strange = argv.find((word) => word.startsWith('--') && word !== '--json');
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
