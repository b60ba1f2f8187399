import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';

import type { ObsoleteData } from '@seaworthy/replica/internal';
import { NodeFileSystem, PRIVATE_DIRECTORY } from '@seaworthy/storage-fs/internal';

/** The storage treats a directory as empty even if it has entries with this prefix. */
const RETIRED = 'retired-';
const PARTIAL = '.partial';
const IDENTITY = 'identity';

/**
 * Moves the contents of a data directory into a folder within it, because the directory itself may be a mount point.
 * Resolves with that folder, which is a complete data directory. If the cluster has removed the node, the folders left
 * by earlier removals from the same cluster are deleted. Otherwise repeated scaling up and down would fill the volume.
 */
export async function retireData(
  directory: string,
  { reason, identity, member }: ObsoleteData,
): Promise<string> {
  const ofCluster = `${RETIRED}${identity.slice(0, 8)}-`;
  const name = `${ofCluster}${member}`;
  await mkdir(join(directory, `${name}${PARTIAL}`), PRIVATE_DIRECTORY);
  await finishRetirement(directory);
  if (reason === 'removed')
    for (const earlier of await readdir(directory))
      if (earlier.startsWith(ofCluster) && earlier !== name)
        await rm(join(directory, earlier), { recursive: true });
  return join(directory, name);
}

/** Completes a {@link retireData} that was begun, if there is one. */
export async function finishRetirement(path: string): Promise<void> {
  const directory = resolve(path);
  // Ignore an unreadable directory here. The storage reports it later.
  const names = await readdir(directory).catch((): string[] => []);
  const partial = names.find((name) => name.startsWith(RETIRED) && name.endsWith(PARTIAL));
  if (partial === undefined) return;
  const fileSystem = new NodeFileSystem();
  const target = join(directory, partial);
  const move = async (name: string): Promise<void> => {
    await rename(join(directory, name), join(target, name));
    await fileSystem.syncDirectory(target);
    await fileSystem.syncDirectory(directory);
  };
  const lock = await fileSystem.lock(join(directory, 'lock'));
  try {
    for (const name of names) if (!stays(name) && name !== IDENTITY) await move(name);
    // Move the identity file last. While that file is still here, the storage refuses the directory as incomplete,
    // instead of mistaking it for a new directory.
    if (names.includes(IDENTITY)) await move(IDENTITY);
    await rename(target, target.slice(0, -PARTIAL.length));
    await fileSystem.syncDirectory(directory);
  } finally {
    await lock.release();
  }
}

function stays(name: string): boolean {
  return name.startsWith(RETIRED) || name === 'lost+found' || name === 'lock' || name.startsWith('lock.');
}
