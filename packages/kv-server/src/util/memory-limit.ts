// Node.js reads only the cgroup of the process itself, and takes a soft limit of version 1, which is a reservation, for a limit.
import { totalmem } from 'node:os';
import { posix } from 'node:path';

import { readOrNothing } from './read-or-nothing.ts';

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
  return cgroupsOf(read)?.reduce((lowest, { limit }) => Math.min(lowest, limit), Infinity);
}

export interface CgroupUse {
  /** The lowest limit. */
  readonly limitBytes: number;
  /** The least memory that a cgroup has left below its limit. Other processes in it count, and its page cache does not. */
  readonly freeBytes: number;
  /** The buffers of the sockets in this process's own cgroup. Only version 2 counts them against the limit. */
  readonly socketBytes: number;
}

/** Returns a function that reads the present use of the cgroups of this process. */
export function cgroupUse(read: ReadFile = readOrNothing, machineBytes = totalmem()): () => CgroupUse {
  const all = cgroupsOf(read) ?? [];
  const limitBytes = Math.min(...all.map(({ limit }) => limit));
  const isLimited = limitBytes < machineBytes;
  const relevant = all.filter(
    ({ limit }, at) => limit < machineBytes || (isLimited && at === all.length - 1),
  );
  return () => {
    let [freeBytes, socketBytes] = [Infinity, 0];
    for (const { folder, limit } of relevant) {
      const stat = read(`${folder}/memory.stat`);
      const sumOf = (lines: RegExp): number =>
        [...stat.matchAll(lines)].reduce((sum, [, bytes]) => sum + Number(bytes), 0);
      socketBytes = sumOf(/^sock (\d+)/gm);
      // Version 1 has the sums over the cgroups below in lines of their own.
      const lines = stat.includes('total_rss') ? /^total_(?:rss|shmem) (\d+)/gm : /^(?:anon|shmem) (\d+)/gm;
      freeBytes = Math.min(freeBytes, limit - sumOf(lines) - socketBytes);
    }
    return { limitBytes, freeBytes, socketBytes };
  };
}

/** The mounted cgroups of this process with their limits, its own last. */
function cgroupsOf(read: ReadFile): { readonly folder: string; readonly limit: number }[] | undefined {
  const memberships = read('/proc/self/cgroup');
  const mounts = read('/proc/self/mountinfo').split('\n');
  const v1 = /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(.*)$/m.exec(memberships)?.[1];
  const path = v1 ?? /^0::(.*)$/m.exec(memberships)?.[1];
  const type = v1 === undefined ? / - cgroup2 / : / - cgroup \S+ (\S*,)?memory(,|$)/;
  // A later mount hides an earlier one at the same place.
  const mount = mounts.findLast((line) => type.test(line));
  if (path === undefined || mount === undefined) return undefined;
  return chainOf(path, mount).map((folder) => {
    const limits =
      v1 === undefined
        ? [read(`${folder}/memory.max`), read(`${folder}/memory.high`)]
        : // This figure also covers the cgroups above the mount.
          [
            read(`${folder}/memory.limit_in_bytes`),
            /^hierarchical_memory_limit (\d+)/m.exec(read(`${folder}/memory.stat`))?.[1],
          ];
    return { folder, limit: Math.min(...limits.map(Number).filter((bytes) => bytes > 0)) };
  });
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
