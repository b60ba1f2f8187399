// Protects the files and objects that are already where a backup is to be written.
import { existsSync } from 'node:fs';
import { rename, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

import { BackupError } from './backup-error.ts';
import { readBackupHeader } from './backup-file.ts';
import type { BackupHeader } from './backup-types.ts';
import { openFile, syncDirectory } from './objects/directory-store.ts';
import { ObjectStoreError, piecesOf, type ObjectStore, type StoredObject } from './objects/object-store.ts';

/**
 * Returns the header of the backup at `path`, or null if there is no file or an empty one. Throws {@link BackupError}
 * for any other file, since a backup must not replace it.
 */
export async function backupAt(path: string): Promise<BackupHeader | null> {
  if (!existsSync(path)) return null;
  const stats = await stat(path);
  if (stats.isDirectory())
    throw new BackupError(`${path} is a directory; name a file, or add --keep to write into the directory`);
  if (!stats.isFile()) throw notReplaceable(path);
  return await headerOf(path, openFile(path));
}

/** Like {@link backupAt}, for an object. */
export function backupIn(store: ObjectStore, name: string): Promise<BackupHeader | null> {
  return headerOf(store.locate(name), store.open(name));
}

async function headerOf(
  location: string,
  opening: Promise<StoredObject | null>,
): Promise<BackupHeader | null> {
  try {
    const object = await opening;
    if (object !== null && object.size > 0) return await readBackupHeader(object);
    await object?.close();
    return null;
  } catch (cause) {
    throw cause instanceof ObjectStoreError ? cause : notReplaceable(location, cause);
  }
}

function notReplaceable(location: string, cause?: unknown): BackupError {
  const message = `${location} exists and is not a readable backup; choose another name, or move it away`;
  return new BackupError(message, { cause });
}

type Origin = Pick<BackupHeader, 'cluster' | 'identity' | 'revision'>;

/** Whether two backups name the same cluster. Backups without an identity can be told apart only by that name. */
export function nameSameCluster(one: Origin, other: Origin): boolean {
  return one.cluster === other.cluster && one.identity === other.identity;
}

/** Whether `next` is known to be a later state of the same cluster. Otherwise `old` may be the only copy of its data. */
function supersedes(next: Origin, old: Origin): boolean {
  return old.identity !== undefined && nameSameCluster(old, next) && old.revision <= next.revision;
}

/** Renames the backup at `path`, unless `next` supersedes it. Returns the new name, or null if the file may be replaced. */
export async function setAside(path: string, next: Origin): Promise<string | null> {
  const old = await backupAt(path);
  if (old === null || supersedes(next, old)) return null;
  const kept = await freeName(old.createdAt, (time) => `${path}.${time}`, existsSync);
  await rename(path, kept);
  return kept;
}

/** Like {@link setAside}, but makes a copy, since an object cannot be renamed. */
export async function copyAside(store: ObjectStore, name: string, next: Origin): Promise<string | null> {
  const old = await backupIn(store, name);
  const object = old === null || supersedes(next, old) ? null : await store.open(name);
  if (old === null || object === null) return null;
  const kept = await freeName(old.createdAt, (time) => `${name}.${time}`, store.has.bind(store));
  await store.write(kept, piecesOf(object));
  return store.locate(kept);
}

/** A name that contains a time. A clock that was set back repeats its times, so a taken name yields to the next second. */
export async function freeName(
  fromMs: number,
  nameFor: (time: string) => string,
  isTaken: (name: string) => boolean | Promise<boolean>,
): Promise<string> {
  for (let ms = fromMs; ; ms += 1_000) {
    const name = nameFor(`${new Date(ms).toISOString().slice(0, 19).replaceAll(':', '-')}Z`);
    if (!(await isTaken(name))) return name;
  }
}

/** Renames a file durably, because older backups may be deleted next. */
export async function moveIntoPlace(part: string, file: string): Promise<void> {
  await rename(part, file);
  await syncDirectory(dirname(file));
}
