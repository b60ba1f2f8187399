import { readFileSync, statSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';

import type { Command } from 'commander';
import type { BackupOptions } from '../../admin/backup/take-backup.ts';
import { BackupError, isArchive, verifyBackup, type BackupHeader } from '../../backup/index.ts';
import { isInS3, withStore } from '../../backup/objects/locations.ts';
import { isSeaworthyError, SeaworthyError } from '../../errors.ts';
import { suggestionFor } from '../../util/nearest.ts';
import { untilInterrupted } from '../interruption.ts';
import { EXIT, UsageError } from '../io.ts';
import { parsePositive } from '../numbers.ts';
import { TerminalLine } from '../output/terminal-line.ts';
import { unknownWord } from '../parser.ts';
import { timeParser } from '../times.ts';
import type { CommandContext } from '../context.ts';
import { printVerified, runArchiver } from './archive.ts';
import { nextInSeries, placeLast, removeOld, removeUnfinished } from './backup-series.ts';

const KEY_FILE = 'file with a secret of at least 16 characters or bytes that encrypts the backup';
const SET_ASIDE = 'the earlier backup may be of another cluster, or has a higher revision, so it is kept as';
const WEAK_KEY =
  'this binary key was read as text when the backup was taken, so other keys may open the backup too; take a new one';
const MIB = 1_048_576;
const DAY_MS = 86_400_000;
const RETAIN = { minMs: 10_000, maxMs: 36_500 * DAY_MS };
const DEFAULT_RETAIN_MS = 7 * DAY_MS;

interface BackupFlags {
  readonly keyFile?: string;
  readonly serializable?: true;
  readonly every?: number;
  readonly keep?: number;
  readonly continuous?: true;
  readonly retain?: number;
}

/** Adds the backup commands. */
export function addBackupCommands(program: Command, context: CommandContext): void {
  const backup = program
    .command('backup')
    .description('back up the whole cluster, once or continuously, to a file or to S3')
    .usage(
      '<file> [--key-file <file>] [--serializable]\n       seaworthy backup <directory> [--every 1h] [--keep 24]\n' +
        '       seaworthy backup <directory> --continuous [--retain 7d]',
    )
    .argument('<file>', 'a path or s3://bucket/name; with --every, --keep or --continuous, a directory')
    .option('--key-file <file>', KEY_FILE)
    .option(
      '--serializable',
      'back up one server, even without a majority; the backup is marked as possibly stale',
    )
    .option('--every <time>', 'take a backup now, and repeat at this interval until Ctrl-C', timeParser())
    .option(
      '--keep <n>',
      'number of backups to keep in the directory; older ones are deleted (default: all)',
      parsePositive,
    )
    .option('--continuous', 'keep an archive, from which any second can be restored, until Ctrl-C')
    .option(
      '--retain <time>',
      'with --continuous: how far back the archive reaches (default: 7d)',
      timeParser(RETAIN),
    )
    .addHelpText(
      'after',
      '\nThe backup holds all keys, leases and users at one revision. Writes continue meanwhile. If it is\n' +
        'interrupted and nothing has changed since, the same command resumes it. The last backup of another\n' +
        'cluster is never deleted or overwritten. To restore a backup: seaworthy-server restore.\n' +
        'S3 is configured by the usual AWS variables, such as AWS_ENDPOINT_URL and AWS_ACCESS_KEY_ID.',
    )
    .action((file: string, flags: BackupFlags) => {
      if (backup.args.length > 1)
        throw suggestionFor(file, ['verify']) === undefined
          ? new UsageError('too many arguments: backup takes one file')
          : unknownWord(backup, file);
      if (flags.continuous === true) return keepArchive(context, file, flags);
      if (flags.retain !== undefined)
        throw new UsageError('--retain needs --continuous; other backups take --keep');
      return flags.every === undefined ? takeOne(context, file, flags) : takeMany(context, file, flags);
    });
  backup
    .command('verify')
    .description('read a backup or an archive, and check that it can be restored')
    .argument('<file>')
    .option('--key-file <file>', KEY_FILE)
    .action((file: string, flags: BackupFlags) => {
      // The parser accepts the options of `backup` for its subcommand too.
      const all = { ...backup.opts<BackupFlags>(), ...flags };
      const other = Object.keys(all).find((name) => name !== 'keyFile');
      if (other !== undefined) throw new UsageError(`backup verify has no option --${other}; leave it out`);
      return verify(context, file, all);
    });
  // Set this last, because subcommands that are added afterwards would inherit it.
  backup.allowExcessArguments();
}

function keepArchive(context: CommandContext, location: string, flags: BackupFlags): Promise<void> {
  const other = (['every', 'keep', 'serializable'] as const).find((name) => flags[name] !== undefined);
  if (other !== undefined)
    throw new UsageError(`--continuous takes no --${other}${other === 'keep' ? '; use --retain 7d' : ''}`);
  return runArchiver(context, location, keyIn(flags) ?? null, flags.retain ?? DEFAULT_RETAIN_MS);
}

async function takeOne(context: CommandContext, file: string, flags: BackupFlags): Promise<void> {
  const { keep } = flags;
  if (
    keep !== undefined &&
    !isInS3(file) &&
    statSync(file, { throwIfNoEntry: false })?.isDirectory() !== true
  )
    throw new UsageError('--keep needs --every, or a directory that exists');
  await untilInterrupted(context, async (signal) => {
    if (keep !== undefined) return await addToSeries(context, file, { ...optionsIn(flags), keep }, signal);
    const header = await take(context, file, optionsIn(flags), signal);
    context.printer().result(`${file}: ${format(header)}`, describe(file, header));
  });
}

async function take(
  context: CommandContext,
  file: string,
  options: BackupOptions,
  signal: AbortSignal,
): Promise<BackupHeader> {
  const line = new TerminalLine(context.stderr);
  const onProgress = ({ bytes }: { readonly bytes: number }): void =>
    line.show(`${(bytes / MIB).toFixed(1)} MiB`);
  const onSetAside = (kept: string): void => {
    line.clear();
    context.stderr.write(`warning: ${SET_ASIDE} ${kept}\n`);
  };
  try {
    return await context.client().backup(file, { ...options, signal, onProgress, onSetAside });
  } catch (error) {
    if (!isSeaworthyError(error) || error.code !== 'not_leader' || options.consistency === 'serializable')
      throw error;
    const text = `${error.message}. Without a majority, --serializable takes a backup that is possibly stale`;
    throw new SeaworthyError(error.code, text);
  } finally {
    line.clear();
  }
}

/** Takes backups periodically. A failure is reported and does not end the series. */
async function takeMany(context: CommandContext, directory: string, flags: BackupFlags): Promise<void> {
  const { every = 0, keep = Infinity } = flags;
  const options = optionsIn(flags);
  const printer = context.printer();
  if (!isInS3(directory)) await mkdir(directory, { recursive: true });
  await untilInterrupted(context, async (signal) => {
    for (;;) {
      const began = performance.now();
      try {
        await addToSeries(context, directory, { ...options, keep }, signal);
      } catch (error) {
        if (signal.aborted) throw error;
        printer.error(error);
      }
      await setTimeout(Math.max(0, every - (performance.now() - began)), undefined, { signal });
    }
  });
}

/** Takes a backup whose name is the current time. Old backups are deleted only after the new one has succeeded. */
async function addToSeries(
  context: CommandContext,
  directory: string,
  { keep, ...options }: BackupOptions & { readonly keep: number },
  signal: AbortSignal,
): Promise<void> {
  await withStore(directory, async (store) => {
    const name = await nextInSeries(store);
    const file = store.locate(name);
    await removeUnfinished(store);
    const header = await take(context, file, options, signal);
    await placeLast(store, name);
    context.printer().result(`${file}: ${format(header)}`, describe(file, header));
    if (keep === Infinity) return;
    await removeOld(store, keep, (kept, why) =>
      context.stderr.write(`${store.locate(kept)} ${why}. It is kept until you delete it\n`),
    );
  });
}

async function verify(context: CommandContext, file: string, flags: BackupFlags): Promise<void> {
  const printer = context.printer();
  try {
    if (await isArchive(file)) return await printVerified(context, file, keyIn(flags) ?? null);
    if (!isInS3(file) && statSync(file, { throwIfNoEntry: false })?.isDirectory() === true)
      throw new BackupError('this directory is not an archive; name an archive, or one backup');
    const { header, bytes, hasWeakKey } = await verifyBackup(file, keyIn(flags) ?? null);
    if (hasWeakKey) context.stderr.write(`${file}: ${WEAK_KEY}\n`);
    printer.result(`${file} is whole: ${format(header)}`, { ...describe(file, header), bytes });
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    const { code, message } = error;
    printer.result(`${file}: ${message}`, { file, error: message, code });
    context.exit(EXIT.failed);
  }
}

function optionsIn(flags: BackupFlags): BackupOptions {
  return { key: keyIn(flags), consistency: flags.serializable === true ? 'serializable' : 'linearizable' };
}

function keyIn({ keyFile }: BackupFlags): Uint8Array | undefined {
  if (keyFile === undefined) return undefined;
  try {
    return readFileSync(keyFile);
  } catch (error) {
    throw new UsageError(`cannot read the key: ${(error as Error).message}`);
  }
}

function format({ cluster, keys, revision, createdAt, salt, possiblyStale }: BackupHeader): string {
  const of = `${keys} ${keys === 1 ? 'key' : 'keys'} of the cluster ${cluster} at revision ${revision}`;
  const stale =
    possiblyStale === true
      ? ', possibly stale: it may lack acknowledged writes (`seaworthy-server recover` keeps all that a data directory holds)'
      : '';
  return `${of}, ${new Date(createdAt).toISOString()}${salt === null ? '' : ', encrypted'}${stale}`;
}

function describe(file: string, header: BackupHeader): object {
  const { cluster, keys, revision, createdAt, release, salt, possiblyStale = false } = header;
  const created = new Date(createdAt).toISOString();
  return { file, cluster, keys, revision, created, release, encrypted: salt !== null, possiblyStale };
}
