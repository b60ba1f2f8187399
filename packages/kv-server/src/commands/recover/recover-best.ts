import { resolve } from 'node:path';

import type { Clock, Random, SnapshotStore } from '@seaworthy/core';
import { nameOf } from '@seaworthy/replica/internal';
import {
  LockHeldError,
  openStorage,
  StorageError,
  type FileLock,
  type FileSystem,
} from '@seaworthy/storage-fs';

import { floorAt } from '../../machine/entries/succession.ts';
import { readRevision } from '../../machine/snapshot/read-snapshot.ts';
import { SnapshotError } from '../../machine/snapshot/snapshot-records.ts';
import { assertOneCluster, isAlone, ranked } from './choose.ts';
import { forceNewCluster, type Founder, type NewCluster } from './force-new-cluster.ts';
import { reportOn, type Report } from './report.ts';
import { inspectSurvivor, type Survivor } from './survivor.ts';

/** Reports the state of each directory and the possible next steps. Changes nothing. */
export async function inspectSurvivors(
  directories: readonly string[],
  fileSystem: FileSystem,
  disablesAccess = false,
): Promise<Report> {
  return reportOn(await survivorsIn(directories, fileSystem), null, disablesAccess);
}

/**
 * @internal Creates a new cluster from the best directory. An undamaged sole voter is left unchanged, unless
 * `disablesAccess` is set.
 */
export async function recoverBest(
  directories: readonly string[],
  fileSystem: FileSystem,
  random: Random,
  clock: Pick<Clock, 'wallNow'>,
  disablesAccess = false,
): Promise<Report> {
  const locks = await lockAll(directories, fileSystem);
  try {
    const survivors = await survivorsIn(directories, fileSystem);
    const [best] = ranked(survivors);
    if (isAlone(best) && !disablesAccess) return reportOn(survivors, null);
    await locks.get(resolve(best.directory))?.release();
    locks.delete(resolve(best.directory));
    const floorFor = (highest: number): number => floorAt(clock.wallNow(), highest);
    const settings = { floorFor, disablesAccess };
    return reportOn(survivors, await change(best, survivors, fileSystem, random, settings), disablesAccess);
  } finally {
    for (const lock of locks.values()) await lock.release();
  }
}

async function survivorsIn(
  directories: readonly string[],
  fileSystem: FileSystem,
): Promise<readonly Survivor[]> {
  const paths = new Set<string>();
  const survivors: Survivor[] = [];
  for (const directory of directories) {
    if (paths.has(resolve(directory))) continue;
    paths.add(resolve(directory));
    survivors.push(await inspectSurvivor(directory, fileSystem));
  }
  assertOneCluster(survivors);
  return survivors;
}

/**
 * Locks the directories so that no server writes to them during the comparison. Creates no lock file in a
 * directory that is not a node's.
 */
async function lockAll(
  directories: readonly string[],
  fileSystem: FileSystem,
): Promise<Map<string, FileLock>> {
  const locks = new Map<string, FileLock>();
  try {
    for (const path of new Set(directories.map((directory) => resolve(directory))))
      if ((await fileSystem.kind(`${path}/identity`).catch(() => null)) === 'file')
        locks.set(path, await lock(path, fileSystem));
    return locks;
  } catch (error) {
    for (const held of locks.values()) await held.release();
    throw error;
  }
}

async function lock(path: string, fileSystem: FileSystem): Promise<FileLock> {
  try {
    return await fileSystem.lock(`${path}/lock`);
  } catch (cause) {
    if (!(cause instanceof LockHeldError))
      throw new StorageError('not_writable', `cannot lock ${path}: ${String(cause)}`, { path, cause });
    const holder = cause.pid === null ? 'another process' : `process ${cause.pid}`;
    const where = cause.host === null ? '' : ` on ${cause.host}`;
    throw new StorageError('locked', `${path} is in use by ${holder}${where}; stop that server first`, {
      path,
      cause,
    });
  }
}

async function change(
  { directory, cluster, name, member, members, place, identity, isHalfDone }: Survivor,
  survivors: readonly Survivor[],
  fileSystem: FileSystem,
  random: Random,
  settings: Pick<Founder, 'floorFor' | 'disablesAccess'>,
): Promise<NewCluster> {
  const { voters = [], learners = [], outgoing = [] } = members ?? {};
  const known = [...voters, ...learners, ...outgoing].map(nameOf);
  const names = new Set([name, ...(place?.names ?? []), ...known, ...survivors.map((other) => other.name)]);
  const options = { directory, clusterId: cluster, nodeId: name, fileSystem, random };
  // Accept damaged data as it is: no peer is left to repair it from.
  const storage = await openStorage({ ...options, repair: true });
  try {
    const committed = await committedRevision(storage.snapshotStore);
    const predecessor = isHalfDone ? place?.succeeds?.identity : (identity ?? undefined);
    return await forceNewCluster(
      storage,
      { name, member, names: [...names], committed, predecessor, ...settings },
      random,
    );
  } finally {
    await storage.close();
  }
}

/** A node does not store its commit index, so only its snapshot is known to be committed. */
async function committedRevision(snapshots: SnapshotStore): Promise<number> {
  const snapshot = await snapshots.latest();
  try {
    return snapshot === null ? 0 : await readRevision(snapshots.read(snapshot));
  } catch (error) {
    // The server reports such a snapshot when it starts.
    if (error instanceof SnapshotError) return 0;
    throw error;
  }
}
