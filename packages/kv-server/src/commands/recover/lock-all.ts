import { resolve } from 'node:path';

import { LockHeldError, StorageError, type FileLock, type FileSystem } from '@seaworthy/storage-fs';

/**
 * Locks the directories so that no node writes to them during the comparison. Creates no lock file in a directory that
 * does not belong to a node.
 */
export async function lockAll(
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
