// Node.js reads only the cgroup of the process itself, and takes a soft limit of version 1, which is a reservation, for a limit.
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { posix } from 'node:path';

/** Returns an empty text for a file that cannot be read. */
type ReadFile = (path: string) => string;

/** The memory that this process may use, in bytes: the limit of its container or service, or else all of the machine. */
export function availableMemory(): number {
  return Math.min(memoryLimit(), totalmem());
}

/** The limit of the container or service of this process, in bytes. Without one it is more than any machine has. */
export function memoryLimit(): number {
  return cgroupLimit(readOrNothing) ?? (process.constrainedMemory() || Infinity);
}

/** The lowest limit of the cgroup of this process and of those above it. Undefined if none is mounted. */
export function cgroupLimit(read: ReadFile): number | undefined {
  const memberships = read('/proc/self/cgroup');
  const mounts = read('/proc/self/mountinfo').split('\n');
  const v1 = /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(.*)$/m.exec(memberships)?.[1];
  const path = v1 ?? /^0::(.*)$/m.exec(memberships)?.[1];
  const type = v1 === undefined ? / - cgroup2 / : / - cgroup \S+ (\S*,)?memory(,|$)/;
  // A later mount hides an earlier one at the same place.
  const mount = mounts.findLast((line) => type.test(line));
  if (path === undefined || mount === undefined) return undefined;
  const limits = chainOf(path, mount).flatMap((folder) =>
    v1 === undefined
      ? [read(`${folder}/memory.max`), read(`${folder}/memory.high`)]
      : // This figure also covers the cgroups above the mount.
        [
          read(`${folder}/memory.limit_in_bytes`),
          /^hierarchical_memory_limit (\d+)/m.exec(read(`${folder}/memory.stat`))?.[1],
        ],
  );
  return Math.min(...limits.map(Number).filter((bytes) => bytes > 0));
}

/** The folders from the mount point down to the cgroup at `path`. A container may have only its own cgroup mounted. */
function chainOf(path: string, mountLine: string): string[] {
  const [root = '/', mountPoint = ''] = mountLine
    .split(' ')
    .slice(3, 5)
    .map((field) =>
      field.replaceAll(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8))),
    );
  const names = posix.relative(root, path).split('/').filter(Boolean);
  if (names.includes('..')) return [mountPoint];
  return [mountPoint, ...names.map((_, at) => posix.join(mountPoint, ...names.slice(0, at + 1)))];
}

function readOrNothing(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
