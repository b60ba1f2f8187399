import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';

import { BackupError, isArchive, isInS3, ObjectStoreError } from '@seaworthy/client/backup';
import { systemClock, systemRandom } from '@seaworthy/core';
import { floorAt } from '@seaworthy/replica/internal';
import { openStorage, StorageError, type Storage } from '@seaworthy/storage-fs';
import { NodeFileSystem } from '@seaworthy/storage-fs/internal';

import { UnreadableEntryError } from '../../machine/entries/level.ts';
import { AHEAD_OF_CLOCK } from '../../machine/entries/succession.ts';
import { SnapshotError } from '../../machine/snapshot/snapshot-records.ts';
import { EXIT, exitCodeOf } from '../exit-codes.ts';
import { clockAheadWarning } from './clock-check.ts';
import { isBoltFile } from './etcd/bolt-meta.ts';
import { EtcdSnapshotError } from './etcd/etcd-snapshot-error.ts';
import { loadEtcdSnapshot } from './etcd/load-etcd-snapshot.ts';
import { loadArchive } from './load-archive.ts';
import { loadBackup } from './load-backup.ts';
import type { Source, SourceOptions } from './source.ts';
import { explainUnreadable } from './unreadable-file.ts';
import type { FirstNode, Successor } from './write-successor.ts';

/**
 * The highest allowed starting revision. It leaves 10^15 revisions before numbers stop being exact, which lasts 35
 * years at a million revisions a second.
 */
const MAX_FLOOR = 2 ** 53 - 2 ** 50;

/** The folder in a data directory that holds a restore until it is complete. */
export const UNFINISHED = 'restoring';
/**
 * The names that the storage tolerates in a directory that counts as empty, such as a new volume or the home directory
 * of a service account.
 */
const HARMLESS: ReadonlySet<string> = new Set(['lost+found', '.cache']);
/** The names that the storage gives to its files and folders. */
const OF_STORAGE = /^(?:wal|snapshots|(?:identity|note|lock)(?:\..*)?)$/;

/** The options contradict each other, the file or the directory. */
export class RestoreMistake extends Error {}

export interface RestoredNode extends FirstNode {
  readonly directory: string;
  readonly cluster: string;
}

/** Describes what was restored. */
export interface Restored extends Pick<Source, 'summary' | 'details' | 'warnings'> {
  /** The revision at which the cluster continues, in the numbering of the old cluster's clients. */
  readonly floor: number;
}

/** Creates a data directory for the first node of a new cluster. Writes nothing unless the whole file is valid. */
export async function restoreNode(
  options: SourceOptions & { readonly node: RestoredNode },
): Promise<Restored> {
  checkEmpty(options.node.directory);
  const { summary, details, warnings, revisionOffset, write } = await loadSource(options);
  const { floor, isAheadOfClock } = await createNode(options.node, (storage) => write(storage, options.node));
  return {
    summary,
    details,
    warnings: isAheadOfClock ? [...warnings, AHEAD_OF_CLOCK] : warnings,
    floor: floor + revisionOffset,
  };
}

/** Reads and checks an archive, a Seaworthy backup or an etcd snapshot. The content determines which of them it is. */
export async function loadSource(options: SourceOptions): Promise<Source> {
  const source = await load(options);
  if (source.highestNumber + options.skip > MAX_FLOOR)
    throw new RestoreMistake(`revisions cannot continue above ${MAX_FLOOR}; use a smaller --skip-revisions`);
  const now = systemClock.wallNow();
  if (floorAt(now, source.highestNumber + options.skip) > MAX_FLOOR)
    throw new RestoreMistake(
      `revisions cannot continue above ${MAX_FLOOR}; correct the clock of this machine`,
    );
  const warning = clockAheadWarning(now, source.writtenAt);
  return warning === null ? source : { ...source, warnings: [...source.warnings, warning] };
}

async function load(options: SourceOptions): Promise<Source> {
  if (await isArchive(options.file).catch(explainUnreadable))
    return await loadArchive(options).catch(explainUnreadable);
  if (options.point !== undefined)
    throw new RestoreMistake(`${notAnArchive(options.file)}, which --to needs`);
  if (isInS3(options.file)) return await loadBackup(options);
  const file = await open(options.file, 'r').catch(explainUnreadable);
  try {
    if (!(await file.stat()).isFile())
      throw new RestoreMistake(
        `${options.file} is a directory, pipe or device; expected a backup, an archive with a folder such as line-1, etcd's snapshot, or its member/snap/db`,
      );
    return await (isBoltFile(file.fd) ? loadEtcdSnapshot(file, options) : loadBackup(options));
  } finally {
    await file.close();
  }
}

export function notAnArchive(location: string): string {
  if (!isInS3(location) && !existsSync(location)) return `${location} does not exist; expected an archive`;
  return `${location} has no folder such as line-1; expected an archive of \`seaworthy backup --continuous\``;
}

/** The exit code for an error of a restore; null if the error is a bug. */
export function restoreExitCode(error: unknown): number | null {
  if (error instanceof RestoreMistake) return EXIT.configuration;
  if (error instanceof ObjectStoreError) return error.retryable ? EXIT.address : EXIT.configuration;
  if (error instanceof UnreadableEntryError) return EXIT.data;
  if (error instanceof BackupError || error instanceof SnapshotError || error instanceof EtcdSnapshotError)
    return EXIT.data;
  const isOfFiles = error instanceof StorageError || (error instanceof Error && 'syscall' in error);
  return isOfFiles ? exitCodeOf(error) : null;
}

/** Whether `directory` has the folder of an interrupted restore, as opposed to something else with that name. */
export function hasUnfinished(directory: string): boolean {
  const folder = join(directory, UNFINISHED);
  return (
    existsSync(folder) &&
    lstatSync(folder).isDirectory() &&
    readdirSync(folder).every((entry) => OF_STORAGE.test(entry))
  );
}

function checkEmpty(directory: string): void {
  const isHarmless = (entry: string): boolean =>
    HARMLESS.has(entry) || (entry === UNFINISHED && hasUnfinished(directory));
  if (existsSync(directory) && !readdirSync(directory).every(isHarmless))
    throw new RestoreMistake(`${directory} has data already; choose another directory, or move it away`);
}

async function createNode(
  { name, directory, cluster }: RestoredNode,
  fill: (storage: Storage) => Promise<Successor>,
): Promise<Successor> {
  // Reading the backup may have taken minutes.
  checkEmpty(directory);
  // Stage the restore inside the data directory, because that directory may be a mount point or a link to one.
  const unfinished = join(directory, UNFINISHED);
  await rm(unfinished, { recursive: true, force: true });
  const identity = { clusterId: cluster, nodeId: name };
  const fileSystem = new NodeFileSystem();
  const storage = await openStorage({ directory: unfinished, ...identity, fileSystem, random: systemRandom });
  const successor = await fill(storage).finally(() => storage.close());
  const move = async (entries: readonly string[]): Promise<void> => {
    for (const entry of entries) await rename(join(unfinished, entry), join(directory, entry));
    await fileSystem.syncDirectory(resolve(directory));
  };
  // Move the identity file last. A server refuses data without that file, so it cannot start on a partial restore.
  await move(readdirSync(unfinished).filter((entry) => entry !== 'identity'));
  await move(['identity']);
  await rm(unfinished, { recursive: true });
  await fileSystem.makePrivate(resolve(directory));
  return successor;
}
