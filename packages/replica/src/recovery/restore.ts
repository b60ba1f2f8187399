import { resolve } from 'node:path';

import type { FileSystem } from '@seaworthy/storage-fs';
import { inspectStorage, type Inspection } from '@seaworthy/storage-fs/internal';

import { ReplicaError } from '../errors.ts';
import type { ReplicatedMachine } from '../machine/replicated-machine.ts';
import { openFiles } from '../node/open-directory.ts';
import { isHalfRecovered } from '../membership/member-record.ts';
import { openBackup, type OpenBackup } from './backup-format.ts';
import { keepLog } from './keep-log.ts';
import { dropOldLog, firstIndexAfter, succeed, verifySnapshot } from './succession.ts';
import { identityIn } from './survivor.ts';
import type { DirectoryOptions } from './types.ts';

type MakeMachine = (() => ReplicatedMachine) | null;

/**
 * Turns a directory without data into the only member of a new cluster that has the state of the backup. If
 * `makeMachine` is given, the backup is kept only if a machine from that function can restore it.
 */
export async function restoreDirectory(
  backup: AsyncIterable<unknown>,
  makeMachine: MakeMachine,
  options: DirectoryOptions,
): Promise<void> {
  const chunks = backup[Symbol.asyncIterator]();
  try {
    await restore(await openBackup(chunks), makeMachine, options);
  } finally {
    await chunks.return?.();
  }
}

async function restore(
  { header, snapshot }: OpenBackup,
  makeMachine: MakeMachine,
  options: DirectoryOptions,
): Promise<void> {
  const { fileSystem, id, members } = options;
  const directory = resolve(options.dataDirectory);
  const index = firstIndexAfter(header.index, options);
  await assertNoData(directory, options);
  const storage = await openFiles(options, false);
  try {
    // Check again, because a replica could have stored data before the lock was taken.
    await assertNoData(directory, options);
    try {
      const founder = { name: id, member: id, names: [...(members?.keys() ?? [id])] };
      const log = await keepLog(storage);
      const meta = await succeed(storage, { founder, log, index }, snapshot, options);
      if (makeMachine !== null) await verifySnapshot(makeMachine, storage, meta, options);
      await dropOldLog(storage, meta);
    } catch (error) {
      await storage.logStore.close().catch(() => undefined);
      // If this cleanup fails, `startReplica` refuses the leftovers, and the next restore accepts them.
      await removeFiles(directory, fileSystem).catch(() => undefined);
      throw error;
    }
  } finally {
    await storage.close();
  }
}

async function assertNoData(directory: string, { fileSystem }: DirectoryOptions): Promise<void> {
  // The storage itself refuses a directory that has no identity file and is not empty.
  if ((await fileSystem.kind(`${directory}/identity`).catch(() => null)) === null) return;
  if (isUnused(await inspectStorage(directory, fileSystem))) return;
  throw new ReplicaError(
    'invalid_argument',
    `${directory} has data already; choose another \`dataDirectory\`, or move it away`,
  );
}

/** Whether the directory was used only to wait for a cluster, or for a restore that was interrupted. */
function isUnused(inspection: Inspection): boolean {
  const { log, snapshots, problems } = inspection;
  if (problems.length > 0 || snapshots.length > 0 || log?.last.index !== 0) return false;
  const place = identityIn(inspection);
  return place === null || isHalfRecovered(place, 0, null);
}

/**
 * Removes the files in an order that leaves a valid directory after each step. `FileSystem` cannot remove folders, but
 * empty folders do no harm.
 */
async function removeFiles(directory: string, fileSystem: FileSystem): Promise<void> {
  if ((await fileSystem.list(`${directory}/snapshots`)).length > 0) return;
  const ofLog = (await fileSystem.list(`${directory}/wal`)).map(({ name }) => `wal/${name}`);
  for (const name of ['note', 'identity', ...ofLog.reverse()]) {
    if ((await fileSystem.kind(`${directory}/${name}`)) !== null)
      await fileSystem.remove(`${directory}/${name}`);
    await fileSystem.syncDirectory(directory);
  }
  await fileSystem.syncDirectory(`${directory}/wal`);
}
