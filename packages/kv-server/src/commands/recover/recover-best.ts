import { resolve } from 'node:path';

import type { Clock, Random, SnapshotStore } from '@seaworthy/core';
import { floorAt, founderOf, inspectSurvivor, type Survivor } from '@seaworthy/replica/internal';
import { openStorage, type FileSystem } from '@seaworthy/storage-fs';

import { readRevision } from '../../machine/snapshot/read-snapshot.ts';
import { SnapshotError } from '../../machine/snapshot/snapshot-records.ts';
import { assertServerDirectory } from '../../server/directory-kind.ts';
import { assertOneCluster, isAlone, ranked } from './choose.ts';
import { forceNewCluster, type NewCluster, type ServerFounder } from './force-new-cluster.ts';
import { lockAll } from './lock-all.ts';
import { reportOn, type Report } from './report.ts';

/** Reports the state of each directory and the possible next steps. Changes nothing. */
export async function inspectSurvivors(
  directories: readonly string[],
  fileSystem: FileSystem,
  disablesAccess = false,
): Promise<Report> {
  for (const directory of directories) await assertServerDirectory(directory, fileSystem);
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
  for (const directory of directories) await assertServerDirectory(directory, fileSystem);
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

async function change(
  best: Survivor,
  survivors: readonly Survivor[],
  fileSystem: FileSystem,
  random: Random,
  settings: Pick<ServerFounder, 'floorFor' | 'disablesAccess'>,
): Promise<NewCluster> {
  const options = {
    directory: best.directory,
    clusterId: best.cluster,
    nodeId: best.name,
    fileSystem,
    random,
  };
  // Accept damaged data as it is, because no peer is left to repair it from.
  const storage = await openStorage({ ...options, repair: true });
  try {
    const committed = await committedRevision(storage.snapshotStore);
    const founder = founderOf(
      best,
      survivors.map(({ name }) => name),
    );
    return await forceNewCluster(storage, { ...founder, committed, ...settings }, random);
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
    // Ignore an unreadable snapshot here. The server reports it when it starts.
    if (error instanceof SnapshotError) return 0;
    throw error;
  }
}
