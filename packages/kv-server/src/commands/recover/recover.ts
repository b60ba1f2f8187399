import { systemClock, systemRandom } from '@seaworthy/core';
import { ReplicaError } from '@seaworthy/replica/internal';
import { StorageError } from '@seaworthy/storage-fs';
import { NodeFileSystem } from '@seaworthy/storage-fs/internal';
import type { Command } from 'commander';

import { AHEAD_OF_CLOCK } from '../../machine/entries/succession.ts';
import { newCommand, parse } from '../command-line.ts';
import { EXIT, exitCodeOf } from '../exit-codes.ts';
import { clockAheadWarning } from '../restore/clock-check.ts';
import { requestRecovery } from './deferred-recovery.ts';
import { describeReport } from './describe.ts';
import { lastWrittenAt } from './last-written.ts';
import { inspectSurvivors, recoverBest } from './recover-best.ts';

interface Flags {
  readonly yes?: true;
  readonly disableAccess?: true;
  readonly atNextStart?: true;
  readonly json?: true;
}

function recoverCommand(): Command {
  return newCommand(
    'recover',
    `Recovers a cluster that has lost most of its voters for good. Shows the contents of the remaining data directories and which one
is the most complete. With --yes it creates a new cluster from that one, with a single voter; otherwise it changes nothing.`,
  )
    .argument('<DIR...>')
    .option('--yes', 'Create the new cluster')
    .option(
      '--disable-access',
      'Turn access control off in the new cluster, for when no root can log in; users, roles and tokens stay',
    )
    .option(
      '--at-next-start',
      'With --yes and one directory, whose server may be running: recover when that server starts again',
    )
    .option('--json', 'Print the result as JSON');
}

/** `seaworthy-server recover`: resolves with an exit code. */
export async function recover(argv: readonly string[]): Promise<number> {
  const command = recoverCommand();
  const exitCode = parse(command, argv);
  if (exitCode !== null) return exitCode;
  const [directories, flags] = [command.args, command.opts<Flags>()];
  const now = systemClock.wallNow();
  const warning = clockAheadWarning(now, (await lastWrittenAt(directories)) ?? now);
  if (warning !== null) process.stderr.write(`seaworthy-server recover: ${warning}\n`);
  try {
    if (flags.atNextStart === true) return await recoverLater(directories, flags);
    const disablesAccess = flags.disableAccess === true;
    const report =
      flags.yes === true
        ? await recoverBest(directories, new NodeFileSystem(), systemRandom, systemClock, disablesAccess)
        : await inspectSurvivors(directories, new NodeFileSystem(), disablesAccess);
    if (report.recovered?.isAheadOfClock === true)
      process.stderr.write(`seaworthy-server recover: ${AHEAD_OF_CLOCK}\n`);
    process.stdout.write(
      flags.json === true ? `${JSON.stringify(report, null, 2)}\n` : describeReport(report),
    );
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof ReplicaError || error instanceof StorageError)) throw error;
    process.stderr.write(`seaworthy-server recover: ${error.message}\n`);
    return exitCodeOf(error);
  }
}

async function recoverLater(directories: readonly string[], flags: Flags): Promise<number> {
  if (directories.length > 1 || flags.yes !== true || flags.disableAccess === true)
    throw new ReplicaError(
      'invalid_argument',
      '--at-next-start requires --yes and one directory, and cannot be combined with --disable-access',
    );
  const report = await inspectSurvivors(directories, new NodeFileSystem());
  for (const survivor of report.survivors) await requestRecovery(survivor);
  const what = 'Restart this node: it then creates the new cluster, unless it has found a leader meanwhile';
  const result = { ...report, next: [{ what, commands: [] }] };
  const text = `${describeReport({ ...report, next: [] })}\n${what}.\n`;
  process.stdout.write(flags.json === true ? `${JSON.stringify(result, null, 2)}\n` : text);
  return EXIT.ok;
}
