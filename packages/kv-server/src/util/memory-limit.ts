// This module reads cgroup limits itself, because Node.js reads only the process's own cgroup. Node.js also mistakes
// the soft limit of cgroups version 1, which is only a reservation, for a real limit.
import { totalmem } from 'node:os';
import { posix } from 'node:path';

import { readOrNothing } from './read-or-nothing.ts';

/** Returns an empty text for a file that cannot be read. */
type ReadFile = (path: string) => string;

let ofProcess: Cgroups | undefined;

export function processCgroups(): Cgroups {
  return (ofProcess ??= new Cgroups(readOrNothing, totalmem()));
}

/**
 * The memory that this process may use now, in bytes. It is the limit of the process's container or service, or all of
 * the machine's memory if there is no limit.
 */
export function availableMemory(): number {
  return Math.min(memoryLimit(), processCgroups().machineBytes);
}

let constrainedBytes: number | undefined;

/**
 * The current memory limit of this process's container or service, in bytes. If there is no limit, the result is more
 * than any machine has.
 */
export function memoryLimit(): number {
  // Ask Node.js only once, because it does not distinguish a failed read from a removed limit.
  return processCgroups().readLimit() ?? (constrainedBytes ??= process.constrainedMemory() || Infinity);
}

export interface CgroupUse {
  /** The lowest limit. */
  readonly limitBytes: number;
  /**
   * The smallest amount of memory that any of the cgroups has left below its limit. The memory of other processes in a
   * cgroup counts as used, but the page cache does not.
   */
  readonly freeBytes: number;
  /** The buffers of the sockets in this process's own cgroup. Only version 2 counts them against the limit. */
  readonly socketBytes: number;
}

/** The cgroup of a process and its ancestor cgroups, as far as they are mounted. */
export class Cgroups {
  readonly machineBytes: number;
  readonly #read: ReadFile;
  readonly #isVersion1: boolean;
  /** The folders of the cgroups. The process's own cgroup comes last. */
  readonly #folders: readonly string[];
  readonly #lastTexts = new Map<string, string>();
  /** The limit of each cgroup in `#folders`. */
  #limits: number[] = [];

  constructor(read: ReadFile, machineBytes: number) {
    this.#read = read;
    this.machineBytes = machineBytes;
    const memberships = read('/proc/self/cgroup');
    const mounts = read('/proc/self/mountinfo').split('\n');
    const v1 = /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(.*)$/m.exec(memberships)?.[1];
    const path = v1 ?? /^0::(.*)$/m.exec(memberships)?.[1];
    const type = v1 === undefined ? / - cgroup2 / : / - cgroup \S+ (\S*,)?memory(,|$)/;
    // A later mount hides an earlier one at the same place.
    const mount = mounts.findLast((line) => type.test(line));
    this.#isVersion1 = v1 !== undefined;
    this.#folders = path === undefined || mount === undefined ? [] : chainOf(path, mount);
    this.readLimit();
  }

  /** Reads the limits again, and returns the lowest. Undefined if no cgroup is mounted. */
  readLimit(): number | undefined {
    const own = this.#folders.at(-1);
    if (own === undefined) return undefined;
    const files = this.#isVersion1 ? ['memory.limit_in_bytes'] : ['memory.max', 'memory.high'];
    this.#limits = this.#folders.map((folder) =>
      Math.min(...files.map((file) => this.#limitIn(`${folder}/${file}`, /^(\d+)/))),
    );
    if (this.#isVersion1) {
      // This figure also covers the cgroups above the mount.
      const lowest = this.#limitIn(`${own}/memory.stat`, /^hierarchical_memory_limit (\d+)/m);
      if (lowest < Math.min(...this.#limits)) this.#limits[0] = lowest;
    }
    return Math.min(...this.#limits);
  }

  /** Reads the current memory use, and compares it with the most recently read limits. */
  readUse(): CgroupUse {
    const limitBytes = Math.min(...this.#limits);
    let [freeBytes, socketBytes] = [Infinity, 0];
    for (const [at, limit] of this.#limits.entries()) {
      const isOwn = at === this.#limits.length - 1;
      if ((isOwn ? limitBytes : limit) >= this.machineBytes) continue;
      const stat = this.#read(`${this.#folders[at]}/memory.stat`);
      const sumOf = (lines: RegExp): number =>
        [...stat.matchAll(lines)].reduce((sum, [, bytes]) => sum + Number(bytes), 0);
      socketBytes = sumOf(/^sock (\d+)/gm);
      // In version 1, the totals that include descendant cgroups are in separate lines, with the prefix `total_`.
      const lines = stat.includes('total_rss') ? /^total_(?:rss|shmem) (\d+)/gm : /^(?:anon|shmem) (\d+)/gm;
      freeBytes = Math.min(freeBytes, limit - sumOf(lines) - socketBytes);
    }
    return { limitBytes, freeBytes, socketBytes };
  }

  /**
   * Reads a limit, or uses the file's previous contents if the read fails. A read fails when the process is out of file
   * descriptors, and that must not look like a removed limit.
   */
  #limitIn(path: string, pattern: RegExp): number {
    const text = this.#read(path) || (this.#lastTexts.get(path) ?? '');
    this.#lastTexts.set(path, text);
    return Number(pattern.exec(text)?.[1]) || Infinity;
  }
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
