import { chmod, stat } from 'node:fs/promises';

import { errno } from '../errors.ts';

/** The data may be anyone's secrets, so only the owner has access. */
export const PRIVATE_FILE = 0o600;
export const PRIVATE_DIRECTORY = 0o700;

const GROUP_AND_OTHERS = 0o077;
const MODE_BITS = 0o7777;
/**
 * The path is gone, its file system has fixed modes, or it belongs to another user. The top of a Kubernetes volume, for
 * example, belongs to root, and a pod can enter it only as a member of its group.
 */
const UNCHANGEABLE: ReadonlySet<string | undefined> = new Set([
  'ENOENT',
  'EPERM',
  'EACCES',
  'ENOTSUP',
  'ENOSYS',
  'EROFS',
]);

/** Takes all permissions on `path` from the group and from others, if this process may do so. */
export async function makePrivate(path: string): Promise<void> {
  // On Windows, access lists decide, and the mode is only the flag "read-only".
  if (process.platform === 'win32') return;
  try {
    const { mode } = await stat(path);
    if ((mode & GROUP_AND_OTHERS) !== 0) await chmod(path, mode & MODE_BITS & ~GROUP_AND_OTHERS);
  } catch (error) {
    if (!UNCHANGEABLE.has(errno(error))) throw error;
  }
}
