import {
  LockHeldError,
  type DirectoryEntry,
  type FileHandle,
  type FileKind,
  type FileLock,
  type FileSystem,
  type OpenMode,
} from '../file-system/file-system.ts';
import { type OptionNames, whyUnknownOption } from '@seaworthy/core/internal';
import { FaultPlan, fault, type Fault, type FileOperation } from './fault-plan.ts';
import { DamagePlan, type Damage, type DamageOptions } from './damage.ts';
import { directoryAt, fileAt, findNode, placeOf, SimulatedDirectory } from './simulated-directory.ts';
import { SimulatedFile, type Survival } from './simulated-file.ts';

/**
 * Options that add limits or delays to a {@link SimulatedFileSystem}, which is otherwise instant, unlimited and
 * flawless.
 */
export interface SimulatedFileSystemOptions {
  /** The sum of all file sizes beyond which a write fails with `ENOSPC`, in bytes. Default: none. */
  readonly capacityBytes?: number;
  /**
   * A hook that is awaited before each call takes effect. Use it to add latency in virtual time, or to block a call.
   */
  readonly before?: (operation: FileOperation, path: string) => Promise<void>;
}

/**
 * A file system in memory that keeps synced and unsynced data apart. {@link crash} loses all unsynced data, or any
 * sectors of them. {@link fail}, {@link cutPowerAfter} and {@link fullAfter} make calls fail. {@link tearNext},
 * {@link misdirectNext}, {@link rot} and {@link flipBit} damage data silently.
 *
 * Paths are POSIX, and `/` exists. It uses no clock and no randomness of its own, and the cost of a call depends only
 * on what the call changes.
 */
export class SimulatedFileSystem implements FileSystem {
  /** See {@link SimulatedFileSystemOptions.capacityBytes}. */
  capacityBytes: number;
  readonly #before: ((operation: FileOperation, path: string) => Promise<void>) | null;
  #root = new SimulatedDirectory();
  #plan = new FaultPlan();
  #damage = new DamagePlan(() => this.#root.files());
  /** Handles and locks are valid only within one boot. */
  #boot = 1;
  #locks = new Set<string>();
  /** The sum of all file sizes; null if it must be recomputed. */
  #used: number | null = 0;

  constructor(options: SimulatedFileSystemOptions = {}) {
    const unknown = whyUnknownOption('SimulatedFileSystem', options, {
      capacityBytes: true,
      before: true,
    } satisfies OptionNames<SimulatedFileSystemOptions>);
    if (unknown !== null) throw new TypeError(unknown);
    this.capacityBytes = options.capacityBytes ?? Infinity;
    this.#before = options.before ?? null;
  }

  /** The calls made so far. */
  get calls(): number {
    return this.#plan.calls;
  }

  /** Makes one call, or several, fail. */
  fail(planned: Fault): void {
    this.#plan.add(planned);
  }

  /**
   * Cuts the power during the `count`-th call from now. That call takes effect but is not synced. It rejects with
   * `EPOWER`, as do all later calls.
   */
  cutPowerAfter(count: number): void {
    this.#plan.cutPowerAfter(count);
  }

  /**
   * Makes the disk full (`ENOSPC`) once the given number of further bytes has been stored. `Infinity` removes the
   * limit.
   */
  fullAfter(bytes: number): void {
    this.capacityBytes = this.usedBytes + bytes;
  }

  /** The sum of all file sizes. */
  get usedBytes(): number {
    if (this.#used === null) {
      this.#used = 0;
      for (const [, file] of this.#root.files()) this.#used += file.size;
    }
    return this.#used;
  }

  /**
   * Tears the next write to a file whose path contains `path`. Only a prefix, which `random` chooses, reaches the disk,
   * although the sync succeeds. Readers see the whole write until the next {@link crash}.
   */
  tearNext(options: DamageOptions): void {
    this.#damage.tearNext(options);
  }

  /**
   * Misdirects the next write to a file whose path contains `path`, although the sync succeeds. The data land in
   * another sector, at the same offset within the sector. That sector belongs to a file whose path contains `onto`, or
   * by default to any file. Readers see the data in the intended place until the next {@link crash}.
   */
  misdirectNext(options: DamageOptions & { readonly onto?: string }): void {
    this.#damage.misdirectNext(options);
  }

  /**
   * Flips one random bit in the durable data of a file whose path contains `path`. Returns null if there are no such
   * data.
   */
  rot(options: DamageOptions): Damage | null {
    return this.#damage.rot(options);
  }

  /** The torn writes, misdirected writes and bit rot so far, in order. */
  get damage(): readonly Damage[] {
    return this.#damage.done;
  }

  /**
   * Simulates a power failure and a reboot. Unsynced data are lost, except for the parts that `survival` keeps. Planned
   * faults, handles and locks are discarded too.
   */
  crash(survival: Survival | null = null): void {
    this.#root.crash(survival);
    this.#used = null;
    this.restart();
  }

  /**
   * Simulates the end of the process without a reboot. All written data remain, but handles and locks are discarded.
   */
  restart(): void {
    this.#plan = new FaultPlan();
    this.#damage.clear();
    this.#locks = new Set();
    this.#boot += 1;
  }

  /** A copy of the whole disk, including unsynced data. Faults, handles and locks are not copied. */
  copy(options: Pick<SimulatedFileSystemOptions, 'before'> = {}): SimulatedFileSystem {
    const copy = new SimulatedFileSystem({ ...options, capacityBytes: this.capacityBytes });
    copy.#root = this.#root.copy();
    copy.#used = this.#used;
    return copy;
  }

  /** The paths of all files, sorted. */
  files(): readonly string[] {
    return Array.from(this.#root.files(), ([path]) => path).sort();
  }

  /** The contents of a file, as a reader sees them. */
  contents(path: string): Uint8Array {
    return new Uint8Array(fileAt(this.#root, path).view());
  }

  /** Creates a durable file at `path`. Its directory must exist. */
  put(path: string, bytes: Uint8Array): void {
    const { directory, name } = placeOf(this.#root, path);
    const file = new SimulatedFile();
    file.write(0, Buffer.from(bytes));
    file.sync();
    directory.put(name, file);
    directory.sync();
    this.#used = null;
  }

  /** Inverts one bit, in memory and on the disk. */
  flipBit(path: string, byte: number, bit: number): void {
    fileAt(this.#root, path).flip(byte, bit);
  }

  async open(path: string, mode: OpenMode): Promise<FileHandle> {
    return this.#call('open', path, () => {
      const { directory, name } = placeOf(this.#root, path);
      const found = directory.names.get(name);
      if (mode === 'create') {
        if (found !== undefined) throw fault('EEXIST', path);
        const file = new SimulatedFile();
        directory.put(name, file);
        return this.#handle(path, file);
      }
      if (found === undefined) throw fault('ENOENT', path);
      if (!(found instanceof SimulatedFile)) throw fault('EISDIR', path);
      return this.#handle(path, found);
    });
  }

  async kind(path: string): Promise<FileKind | null> {
    return this.#call('kind', path, () => {
      const node = findNode(this.#root, path);
      if (node === null) return null;
      return node instanceof SimulatedFile ? 'file' : 'directory';
    });
  }

  async list(path: string): Promise<readonly DirectoryEntry[]> {
    return this.#call('list', path, () =>
      [...directoryAt(this.#root, path).names]
        .map(([name, node]): DirectoryEntry => ({
          name,
          kind: node instanceof SimulatedFile ? 'file' : 'directory',
        }))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    );
  }

  async makeDirectory(path: string): Promise<void> {
    await this.#call('makeDirectory', path, () => {
      const { directory, name } = placeOf(this.#root, path);
      if (directory.names.has(name)) throw fault('EEXIST', path);
      directory.put(name, new SimulatedDirectory());
    });
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#call('rename', from, () => {
      const source = placeOf(this.#root, from);
      const target = placeOf(this.#root, to);
      const node = source.directory.names.get(source.name);
      if (node === undefined) throw fault('ENOENT', from);
      if (source.directory !== target.directory) throw fault('EXDEV', from);
      source.directory.rename(source.name, target.name, node);
      this.#used = null;
    });
  }

  async remove(path: string): Promise<void> {
    await this.#call('remove', path, () => {
      const { directory, name } = placeOf(this.#root, path);
      const node = directory.names.get(name);
      if (node === undefined) throw fault('ENOENT', path);
      if (!(node instanceof SimulatedFile)) throw fault('EISDIR', path);
      directory.remove(name);
      this.#used = null;
    });
  }

  async syncDirectory(path: string): Promise<void> {
    await this.#call('syncDirectory', path, (isLast) => {
      const directory = directoryAt(this.#root, path);
      if (!isLast) directory.sync();
    });
  }

  async lock(path: string): Promise<FileLock> {
    return this.#call('lock', path, () => {
      const { directory, name } = placeOf(this.#root, path);
      if (this.#locks.has(path)) throw new LockHeldError(path, 1);
      if (!directory.names.has(name)) directory.put(name, new SimulatedFile());
      const locks = this.#locks;
      locks.add(path);
      return {
        weak: false,
        release: async () => {
          await Promise.resolve();
          locks.delete(path);
        },
      };
    });
  }

  /** `run` is told whether the power fails during this call. If so, it must not make its changes durable. */
  async #call<Value>(
    operation: FileOperation,
    path: string,
    run: (isLast: boolean) => Value,
    onFault?: () => void,
  ): Promise<Value> {
    await Promise.resolve();
    await this.#before?.(operation, path);
    const step = this.#plan.next(operation, path);
    if (step.type === 'fail') {
      onFault?.();
      throw step.error;
    }
    const value = run(step.type === 'last');
    if (step.type === 'last') throw fault('EPOWER', path);
    return value;
  }

  #handle(path: string, file: SimulatedFile): FileHandle {
    let boot = this.#boot;
    const call = <Value>(
      operation: FileOperation,
      run: (isLast: boolean) => Value,
      onFault?: () => void,
    ): Promise<Value> => {
      if (boot !== this.#boot) return Promise.reject(fault('EBADF', path));
      return this.#call(operation, path, run, onFault);
    };
    return {
      size: () => call('size', () => file.size),
      read: (target, position) =>
        call('read', () => file.view(position, position + target.byteLength).copy(target)),
      write: (buffers, position) => call('write', () => this.#write(path, file, buffers, position)),
      datasync: () =>
        call(
          'datasync',
          (isLast) => {
            if (!isLast) file.sync();
          },
          () => file.failSync(),
        ),
      truncate: (bytes) =>
        call('truncate', () => {
          file.truncate(bytes);
          this.#used = null;
        }),
      close: () =>
        call('close', () => {
          boot = 0;
        }),
    };
  }

  /** If the disk fills up, it still stores the part of the write that fits. */
  #write(path: string, file: SimulatedFile, buffers: readonly Uint8Array[], position: number): void {
    const bytes = Buffer.concat(buffers);
    const grows = Math.max(0, position + bytes.byteLength - file.size);
    const room =
      grows === 0 || this.capacityBytes === Infinity ? Infinity : this.capacityBytes - this.usedBytes;
    const missing = Math.max(0, grows - Math.max(0, room));
    const taken = bytes.subarray(0, Math.max(0, bytes.byteLength - missing));
    file.write(position, taken, this.#damage.next(file));
    // This also counts a write to an open file that has been removed, so the sum may be too large until it is
    // recomputed.
    if (this.#used !== null) this.#used += grows - missing;
    if (missing > 0) throw fault('ENOSPC', path);
  }
}
