import { systemClock, systemRandom } from '@seaworthy/core';
import { ReplicaError } from '@seaworthy/replica/internal';
import { StorageError } from '@seaworthy/storage-fs';
import { NodeFileSystem } from '@seaworthy/storage-fs/internal';

import { AHEAD_OF_CLOCK } from '../../machine/entries/succession.ts';
import { EXIT, exitCodeOf } from '../exit-codes.ts';
import { clockAheadWarning } from '../restore/clock-check.ts';
import { requestRecovery } from './deferred-recovery.ts';
import { describeReport } from './describe.ts';
import { lastWrittenAt } from './last-written.ts';
import { inspectSurvivors, recoverBest } from './recover-best.ts';
import { helpOf } from '../help.ts';

const OPTIONS = {
  yes: { type: 'boolean', description: 'Create the new cluster' },
  'disable-access': {
    type: 'boolean',
    description:
      'Turn access control off in the new cluster, for when no root can log in; users, roles and tokens stay',
  },
  'at-next-start': {
    type: 'boolean',
    description:
      'With --yes and one directory, whose server may be running: recover when that server starts again',
  },
  json: { type: 'boolean', description: 'Print the result as JSON' },
} as const;

const USAGE = helpOf(
  'recover',
  `Recovers a cluster that has lost most of its voters for good. Shows the contents of the remaining data directories and which one
is the most complete. With --yes it creates a new cluster from that one, with a single voter; otherwise it changes nothing.`,
  OPTIONS,
);
const FLAGS: ReadonlySet<string> = new Set(Object.keys(OPTIONS).map((name) => `--${name}`));

/** `seaworthy-server recover`: resolves with an exit code. */
export async function recover(argv: readonly string[]): Promise<number> {
  if (argv.includes('--help')) {
    process.stdout.write(USAGE);
    return EXIT.ok;
  }
  const directories = argv.filter((word) => !word.startsWith('-'));
  const strange = argv.find((word) => word.startsWith('-') && !FLAGS.has(word));
  if (strange !== undefined || directories.length === 0) {
    const what = strange === undefined ? 'expected a data directory' : `unknown flag ${strange}`;
    process.stderr.write(`seaworthy-server recover: ${what}\n${USAGE}`);
    return EXIT.configuration;
  }
  const now = systemClock.wallNow();
  const warning = clockAheadWarning(now, (await lastWrittenAt(directories)) ?? now);
  if (warning !== null) process.stderr.write(`seaworthy-server recover: ${warning}\n`);
  try {
    if (argv.includes('--at-next-start')) return await recoverLater(directories, argv);
    const disablesAccess = argv.includes('--disable-access');
    const report = argv.includes('--yes')
      ? await recoverBest(directories, new NodeFileSystem(), systemRandom, systemClock, disablesAccess)
      : await inspectSurvivors(directories, new NodeFileSystem(), disablesAccess);
    if (report.recovered?.isAheadOfClock === true)
      process.stderr.write(`seaworthy-server recover: ${AHEAD_OF_CLOCK}\n`);
    process.stdout.write(
      argv.includes('--json') ? `${JSON.stringify(report, null, 2)}\n` : describeReport(report),
    );
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof ReplicaError || error instanceof StorageError)) throw error;
    process.stderr.write(`seaworthy-server recover: ${error.message}\n`);
    return exitCodeOf(error);
  }
}

async function recoverLater(directories: readonly string[], argv: readonly string[]): Promise<number> {
  if (directories.length > 1 || !argv.includes('--yes') || argv.includes('--disable-access'))
    throw new ReplicaError(
      'invalid_argument',
      '--at-next-start requires --yes and one directory, and cannot be combined with --disable-access',
    );
  const report = await inspectSurvivors(directories, new NodeFileSystem());
  for (const survivor of report.survivors) await requestRecovery(survivor);
  const what = 'Restart this node: it then creates the new cluster, unless it has found a leader meanwhile';
  const result = { ...report, next: [{ what, commands: [] }] };
  const text = `${describeReport({ ...report, next: [] })}\n${what}.\n`;
  process.stdout.write(argv.includes('--json') ? `${JSON.stringify(result, null, 2)}\n` : text);
  return EXIT.ok;
}
