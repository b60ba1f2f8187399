import fs from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

import { errno } from '../errors.ts';
import type {
  DirectoryEntry,
  DiskSpace,
  FileHandle,
  FileKind,
  FileLock,
  FileSystem,
  OpenMode,
} from './file-system.ts';
import { DescriptorReserve } from './node-descriptor-reserve.ts';
import { lockFile } from './node-lock.ts';
import { makePrivate, PRIVATE_DIRECTORY, PRIVATE_FILE } from './node-modes.ts';

type Done<Value> = (error: NodeJS.ErrnoException | null, value: Value) => void;

/** The callback API costs less per call than `node:fs/promises`, whose file handles and requests are tracked objects. */
function call<Value = void>(start: (done: Done<Value>) => void): Promise<Value> {
  return new Promise<Value>((resolve, reject) => {
    start((error, value) => {
      if (error === null) resolve(value);
      else reject(error);
    });
  });
}

const RENAME_RETRIES = 100;
const RENAME_RETRY_MS = 20;

const { O_RDWR, O_DSYNC } = fs.constants;

/**
 * Whether a write can sync itself (O_DSYNC in open(2)), which takes one trip to the thread pool instead of two. On
 * platforms other than Linux, the flag is missing or is weaker than a sync. On macOS, for example, it leaves the data
 * in the disk's cache.
 */
const WRITES_SYNC = process.platform === 'linux';

const FLAGS: Readonly<Record<OpenMode, string | number>> = {
  read: 'r',
  write: 'r+',
  create: 'wx+',
  synced: WRITES_SYNC ? O_RDWR | O_DSYNC : 'r+',
};

function kindOf(facts: { isFile(): boolean; isDirectory(): boolean }): FileKind {
  if (facts.isFile()) return 'file';
  return facts.isDirectory() ? 'directory' : 'other';
}

/** The real file system, accessed through `node:fs`. While it holds a lock, it keeps file descriptors in reserve. */
export class NodeFileSystem implements FileSystem {
  readonly #reserve = new DescriptorReserve();

  async open(path: string, mode: OpenMode): Promise<FileHandle> {
    const fd = await this.#open(path, FLAGS[mode]);
    return new NodeFileHandle(fd, WRITES_SYNC && mode === 'synced', () => this.#close(fd));
  }

  async kind(path: string): Promise<FileKind | null> {
    try {
      return kindOf(await call<fs.Stats>((done) => fs.stat(path, done)));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
      throw error;
    }
  }

  async list(path: string): Promise<readonly DirectoryEntry[]> {
    const found = await this.#reserve.helpOut(
      () => call<fs.Dirent[]>((done) => fs.readdir(path, { withFileTypes: true }, done)),
      () => fs.readdirSync(path, { withFileTypes: true }),
    );
    const entries = found.map((entry) => ({ name: entry.name, kind: kindOf(entry) }));
    return entries.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async makeDirectory(path: string): Promise<void> {
    await call((done) => fs.mkdir(path, PRIVATE_DIRECTORY, (error) => done(error)));
  }

  async rename(from: string, to: string): Promise<void> {
    for (let retry = 0; ; retry++) {
      try {
        return await call((done) => fs.rename(from, to, done as fs.NoParamCallback));
      } catch (error) {
        // Windows refuses to replace a file while another program, such as a virus scanner, reads it.
        const isInUse =
          process.platform === 'win32' && (errno(error) === 'EPERM' || errno(error) === 'EBUSY');
        if (!isInUse || retry === RENAME_RETRIES) throw error;
        await delay(RENAME_RETRY_MS);
      }
    }
  }

  async remove(path: string): Promise<void> {
    await call((done) => fs.unlink(path, done as fs.NoParamCallback));
  }

  async syncDirectory(path: string): Promise<void> {
    // Windows cannot open directories, and NTFS journals names anyway.
    if (process.platform === 'win32') return;
    const fd = await this.#open(path, 'r');
    try {
      await call((done) => fs.fsync(fd, done as fs.NoParamCallback));
    } finally {
      await this.#close(fd);
    }
  }

  async lock(path: string): Promise<FileLock> {
    const lock = await lockFile(path);
    this.#reserve.hold();
    const release = (): Promise<void> => {
      this.#reserve.drop();
      return lock.release();
    };
    return { weak: lock.weak, release };
  }

  async space(path: string): Promise<DiskSpace> {
    const { bsize, bavail, blocks } = await call<fs.StatsFs>((done) => fs.statfs(path, done));
    return { free: bavail * bsize, total: blocks * bsize };
  }

  async makePrivate(directory: string): Promise<void> {
    await makePrivate(directory);
    // Links are not followed, because they may lead out of the directory.
    for (const { name, kind } of await this.list(directory))
      if (kind !== 'other') await makePrivate(`${directory}/${name}`);
  }

  #open(path: string, flags: string | number): Promise<number> {
    return this.#reserve.helpOut(
      () => call<number>((done) => fs.open(path, flags, PRIVATE_FILE, done)),
      () => fs.openSync(path, flags, PRIVATE_FILE),
    );
  }

  async #close(fd: number): Promise<void> {
    if (!this.#reserve.takeBack(fd)) await call((done) => fs.close(fd, done as fs.NoParamCallback));
  }
}

class NodeFileHandle implements FileHandle {
  readonly #fd: number;
  /** Whether each write is durable once it completes. */
  readonly #writesSync: boolean;
  /** The reason why a completed write is not durable. */
  #unsynced: Error | null = null;
  readonly #close: () => Promise<void>;

  constructor(fd: number, writesSync: boolean, close: () => Promise<void>) {
    this.#fd = fd;
    this.#writesSync = writesSync;
    this.#close = close;
  }

  async size(): Promise<number> {
    return (await call<fs.Stats>((done) => fs.fstat(this.#fd, done))).size;
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    let filled = 0;
    while (filled < target.byteLength) {
      const rest = target.byteLength - filled;
      const count = await call<number>((done) =>
        fs.read(this.#fd, target, filled, rest, position + filled, done),
      );
      if (count === 0) break;
      filled += count;
    }
    return filled;
  }

  async write(buffers: readonly Uint8Array[], position: number): Promise<void> {
    let rest = buffers;
    let at = position;
    while (rest.length > 0) {
      let written: number;
      try {
        written = await this.#writeSome(rest, at);
      } catch (error) {
        if (!this.#writesSync || errno(error) !== 'ENOSPC' || !(await this.#holds(rest, at))) throw error;
        this.#unsynced = error as Error;
        return;
      }
      at += written;
      rest = withoutFirst(rest, written);
    }
  }

  async datasync(): Promise<void> {
    if (this.#unsynced !== null) throw this.#unsynced;
    if (!this.#writesSync) await this.#sync();
  }

  async truncate(bytes: number): Promise<void> {
    await call((done) => fs.ftruncate(this.#fd, bytes, done as fs.NoParamCallback));
    if (this.#writesSync) await this.#sync();
  }

  close(): Promise<void> {
    return this.#close();
  }

  /**
   * Whether the file contains the bytes that should have been written. If a self-syncing write runs out of space, this
   * tells whether the write or the sync failed. A failed sync leaves the bytes in memory, where they may never reach
   * the disk.
   */
  async #holds([first]: readonly Uint8Array[], position: number): Promise<boolean> {
    const found = Buffer.alloc(first?.byteLength ?? 0);
    await this.read(found, position);
    return found.equals(first ?? found);
  }

  #sync(): Promise<void> {
    return call((done) => fs.fdatasync(this.#fd, done as fs.NoParamCallback));
  }

  #writeSome(buffers: readonly Uint8Array[], position: number): Promise<number> {
    const [first] = buffers;
    if (buffers.length === 1 && first !== undefined)
      return call<number>((done) => fs.write(this.#fd, first, 0, first.byteLength, position, done));
    return call<number>((done) => fs.writev(this.#fd, buffers, position, done));
  }
}

/** The part of `buffers` that remains after the first `bytes`, since the kernel may write less than it was offered. */
function withoutFirst(buffers: readonly Uint8Array[], bytes: number): readonly Uint8Array[] {
  let skip = bytes;
  for (const [index, buffer] of buffers.entries()) {
    if (skip < buffer.byteLength) return [buffer.subarray(skip), ...buffers.slice(index + 1)];
    skip -= buffer.byteLength;
  }
  return [];
}
