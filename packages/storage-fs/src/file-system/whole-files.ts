import { dirname } from 'node:path';

import { attempt, errno } from '../errors.ts';
import type { FileHandle, FileSystem } from './file-system.ts';

/** The suffix of files and directories that are not complete yet. */
export const TEMPORARY = '.tmp';

/** The suffix of files that were given up after damage, but are kept for inspection. */
export const DAMAGED = '.damaged';

/** Runs `use` on an open file and closes it in any case. */
export async function withFile<Value>(
  file: FileHandle,
  path: string,
  use: (file: FileHandle) => Promise<Value>,
): Promise<Value> {
  try {
    return await use(file);
  } finally {
    await attempt('close', path, () => file.close());
  }
}

/** Reads all bytes of a small file. Returns null if the file does not exist. */
export async function readWhole(fileSystem: FileSystem, path: string): Promise<Buffer | null> {
  let file: FileHandle;
  try {
    file = await fileSystem.open(path, 'read');
  } catch (error) {
    if (errno(error) === 'ENOENT') return null;
    return attempt('open', path, () => {
      throw error;
    });
  }
  return withFile(file, path, (open) =>
    attempt('read', path, async () => {
      const bytes = Buffer.alloc(await open.size());
      return bytes.subarray(0, await open.read(bytes, 0));
    }),
  );
}

/** Replaces a small file so that after a crash either the old or the new version exists, complete. */
export async function replaceFile(fileSystem: FileSystem, path: string, bytes: Uint8Array): Promise<void> {
  const temporary = `${path}${TEMPORARY}`;
  await removeTemporary(fileSystem, path);
  const file = await attempt('create', temporary, () => fileSystem.open(temporary, 'create'));
  await withFile(file, temporary, async () => {
    await attempt('write', temporary, () => file.write([bytes], 0));
    await attempt('sync', temporary, () => file.datasync());
  });
  await publish(fileSystem, temporary, path);
}

/** Removes what a crash during {@link replaceFile} has left beside `path`. */
export async function removeTemporary(fileSystem: FileSystem, path: string): Promise<void> {
  const temporary = `${path}${TEMPORARY}`;
  if ((await attempt('look for', temporary, () => fileSystem.kind(temporary))) !== null)
    await attempt('remove', temporary, () => fileSystem.remove(temporary));
}

/** Renames a file durably. If its contents matter, the caller must have synced them. */
export async function publish(fileSystem: FileSystem, from: string, path: string): Promise<void> {
  await attempt('rename', from, () => fileSystem.rename(from, path));
  await syncParent(fileSystem, path);
}

/**
 * Sets a damaged file aside, replacing any file that was set aside under the same name before. Returns the new path.
 */
export async function setFileAside(fileSystem: FileSystem, path: string): Promise<string> {
  const aside = `${path}${DAMAGED}`;
  await publish(fileSystem, path, aside);
  return aside;
}

/** Syncs the directory that contains `path`, which makes the names in that directory durable. */
export async function syncParent(fileSystem: FileSystem, path: string): Promise<void> {
  const parent = dirname(path);
  await attempt('sync the directory', parent, () => fileSystem.syncDirectory(parent));
}
