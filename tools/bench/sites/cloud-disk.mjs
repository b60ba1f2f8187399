// @ts-check
// Imitates a cloud volume for each node. Each node has its own cgroup, which limits the write requests that the node
// sends to the disk. The kernel counts a flush of the disk's cache as a write. With cgroup v1, it does not count the
// write-back that kernel threads perform.
import { existsSync, mkdtempSync, readFileSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * @typedef {object} Controller the files of one version of cgroups.
 * @property {(device: string, perSecond: number) => [file: string, text: string]} limit
 * @property {(device: string) => [file: string, pattern: RegExp]} count
 */

/** @type {Controller} */
const V1 = {
  limit: (device, perSecond) => ['blkio.throttle.write_iops_device', `${device} ${perSecond}`],
  count: (device) => ['blkio.throttle.io_serviced', new RegExp(`^${device} Write (\\d+)`, 'm')],
};
/** @type {Controller} */
const V2 = {
  limit: (device, perSecond) => ['io.max', `${device} wiops=${perSecond}`],
  count: (device) => ['io.stat', new RegExp(`^${device} .*\\bwios=(\\d+)`, 'm')],
};

const REMOVAL_MS = 5000;
const RETRY_MS = 20;

/** This machine cannot limit a disk; the message says why. */
export class NoDiskLimitError extends Error {
  /** @param {string} reason */
  constructor(reason) {
    super(`the writes to the disk cannot be limited: ${reason}`);
  }
}

/** @typedef {{ root: string, controller: Controller }} Hierarchy */

/**
 * Finds the hierarchy of cgroups that controls the disks.
 *
 * @param {string} mounts the text of `/proc/mounts`.
 * @returns {Hierarchy}
 */
export function findHierarchy(mounts) {
  for (const line of mounts.split('\n')) {
    const [, root = '', type, options = ''] = line.split(' ');
    if (type === 'cgroup' && options.split(',').includes('blkio')) return { root, controller: V1 };
    if (type !== 'cgroup2' || !listsIo(join(root, 'cgroup.controllers'))) continue;
    const enabled = join(root, 'cgroup.subtree_control');
    if (listsIo(enabled)) return { root, controller: V2 };
    throw new NoDiskLimitError(`the controller io is off; turn it on with: echo +io > ${enabled}`);
  }
  throw new NoDiskLimitError('expected the controller blkio of cgroup v1, or io of cgroup v2');
}

/** @param {string} file */
function listsIo(file) {
  return readFileSync(file, 'utf8').split(/\s/).includes('io');
}

/**
 * The disk that holds a directory, as `major:minor`. Limits apply to whole disks, not to partitions.
 *
 * @param {string} directory
 */
export function diskOf(directory) {
  // See makedev(3).
  const { dev } = statSync(directory, { bigint: true });
  const device = `${(dev >> 8n) & 0xfffn}:${(dev & 0xffn) | ((dev >> 12n) & 0xffffff00n)}`;
  const folder = `/sys/dev/block/${device}`;
  if (!existsSync(folder))
    throw new NoDiskLimitError(`${directory} is on no block device; name another with --dir`);
  // The folder is a link, so `join` must not remove the `..`.
  return existsSync(`${folder}/partition`) ? readFileSync(`${folder}/../dev`, 'utf8').trim() : device;
}

/** The cgroup of one node. It is removed when this process exits, at the latest. */
export class CloudDisk {
  #path;
  #count;
  #remove = () => this.remove();

  /**
   * @param {Hierarchy} hierarchy
   * @param {string} device
   * @param {number} writesPerSecond
   */
  constructor({ root, controller }, device, writesPerSecond) {
    this.#count = controller.count(device);
    try {
      this.#path = mkdtempSync(join(root, 'seaworthy-bench-'));
      process.once('exit', this.#remove);
      const [file, text] = controller.limit(device, writesPerSecond);
      writeFileSync(join(this.#path, file), text);
    } catch (error) {
      throw new NoDiskLimitError(`it takes root and a kernel that throttles disks (${String(error)})`);
    }
  }

  /**
   * Moves a process, with all its threads, to this disk.
   *
   * @param {number | undefined} pid
   */
  attach(pid) {
    writeFileSync(join(this.#path, 'cgroup.procs'), String(pid));
  }

  /** The number of write requests so far. */
  get writes() {
    const [file, pattern] = this.#count;
    return Number(pattern.exec(readFileSync(join(this.#path, file), 'utf8'))?.[1] ?? 0);
  }

  /**
   * Removes the cgroup, and retries while a process that was just killed keeps it busy. The call blocks, because an
   * exit handler cannot await.
   */
  remove() {
    process.off('exit', this.#remove);
    for (const end = Date.now() + REMOVAL_MS; ;) {
      try {
        return rmdirSync(this.#path);
      } catch (error) {
        if (/** @type {NodeJS.ErrnoException} */ (error).code !== 'EBUSY' || Date.now() > end) throw error;
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
      }
    }
  }
}
