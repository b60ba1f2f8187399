// Protects the files that are already where a backup is to be written.
import { existsSync } from 'node:fs';
import { open, rename, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

import { BackupError } from './backup-error.ts';
import { readBackupHeader } from './backup-file.ts';
import type { BackupHeader } from './backup-types.ts';

/**
 * Returns the header of the backup at `path`, or null if there is no file or an empty one. Throws {@link BackupError}
 * for any other file, since a backup must not replace it.
 */
export async function backupAt(path: string): Promise<BackupHeader | null> {
  if (!existsSync(path)) return null;
  const stats = await stat(path);
  if (stats.isDirectory())
    throw new BackupError(`${path} is a directory; name a file, or add --keep to write into the directory`);
  const refusal = `${path} exists and is not a readable backup; choose another name, or move it away`;
  if (!stats.isFile()) throw new BackupError(refusal);
  if (stats.size === 0) return null;
  return await readBackupHeader(path).catch((cause: unknown) => {
    throw new BackupError(refusal, { cause });
  });
}

type Origin = Pick<BackupHeader, 'cluster' | 'identity' | 'revision'>;

/** Whether two backups name the same cluster. Backups without an identity can be told apart only by that name. */
export function nameSameCluster(one: Origin, other: Origin): boolean {
  return one.cluster === other.cluster && one.identity === other.identity;
}

/**
 * Renames the backup at `path`, unless `next` is known to be a later state of the same cluster. It may be the only copy
 * of a lost cluster's data. Returns the new name, or null if the file may be replaced.
 */
export async function setAside(path: string, next: Origin): Promise<string | null> {
  const old = await backupAt(path);
  if (old === null) return null;
  if (old.identity !== undefined && nameSameCluster(old, next) && old.revision <= next.revision) return null;
  const kept = freeName(old.createdAt, (time) => `${path}.${time}`);
  await rename(path, kept);
  return kept;
}

/** A path that contains a time. A clock that was set back repeats its times, so a taken name yields to the next second. */
export function freeName(fromMs: number, pathFor: (time: string) => string): string {
  for (let ms = fromMs; ; ms += 1_000) {
    const path = pathFor(`${new Date(ms).toISOString().slice(0, 19).replaceAll(':', '-')}Z`);
    if (!existsSync(path)) return path;
  }
}

/** Renames a file durably, because older backups may be deleted next. Not every system can sync a directory. */
export async function moveIntoPlace(part: string, file: string): Promise<void> {
  await rename(part, file);
  const directory = await open(dirname(file), 'r').catch(() => null);
  await directory?.sync().catch(() => undefined);
  await directory?.close();
}
