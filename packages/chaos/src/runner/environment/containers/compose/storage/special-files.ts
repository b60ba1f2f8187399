import { readdirSync, realpathSync, statSync, type Dirent } from 'node:fs';
import { join, posix } from 'node:path';

/**
 * The host's system folders and sockets. They are recognized by name, since the engine may run in a virtual machine
 * whose files the runner does not see.
 */
const OF_THE_MACHINE = /^\/+((var|run|var\/run)\/?|(proc|sys)(\/.*)?|dev(\/(?!shm\/.).*)?)?$|\.sock(\.raw)?$/;
const HARMLESS_DEVICE = /^\/dev\/(null|zero|u?random)$/;

/**
 * Whether a path is a socket, a pipe, a device, or a system folder that contains such files. A read-only mount does not
 * prevent writes to them.
 */
export function leadsOutside(path: string): boolean {
  if (HARMLESS_DEVICE.test(path)) return false;
  if (OF_THE_MACHINE.test(path)) return true;
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return false;
  return !(stats.isFile() || stats.isDirectory()) || OF_THE_MACHINE.test(realpathSync(path));
}

/** The sockets, pipes and devices below a folder, as relative paths. Links are skipped, as they resolve in the container. */
export function specialFilesIn(folder: string): string[] {
  return entriesOf(folder).flatMap((entry) => {
    if (entry.isFile() || entry.isSymbolicLink()) return [];
    if (!entry.isDirectory()) return [entry.name];
    return specialFilesIn(join(folder, entry.name)).map((path) => posix.join(entry.name, path));
  });
}

/** Returns no entries for a file, or for a folder that the runner's user may not read. */
function entriesOf(folder: string): Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch {
    return [];
  }
}
