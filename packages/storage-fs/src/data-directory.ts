import { dirname } from 'node:path';

import { logIndex, term, type Random } from '@seaworthy/core';

import { attempt, errno, ioError, StorageError } from './errors.ts';
import { LockHeldError, type FileKind, type FileLock, type FileSystem } from './file-system/file-system.ts';
import { syncParent, TEMPORARY } from './file-system/whole-files.ts';
import { assertIdentity, readIdentity, writeIdentity, type StorageIdentity } from './identity.ts';
import { UPDATES } from './note-updates.ts';
import { isSnapshotName } from './snapshot/snapshot-format.ts';
import { examineLog, listLogFiles } from './wal/examine.ts';
import { makeBlank } from './wal/segment-allocator.ts';
import { createSegment } from './wal/segment-writer.ts';
import { createWatermark, WATERMARK_NAME } from './wal/watermark.ts';
import type { WarningListener } from './warnings.ts';

/** The options for opening a data directory. */
export interface DataDirectoryOptions {
  readonly path: string;
  readonly fileSystem: FileSystem;
  readonly identity: StorageIdentity;
  readonly random: Random;
  readonly segmentBytes: number;
  readonly onWarning: WarningListener;
}

const IDENTITY = 'identity';
const NOTE = 'note';
/** The names that are tolerated in a directory that is being initialised. */
const EXPECTED: ReadonlySet<string> = new Set([
  IDENTITY,
  `${IDENTITY}${TEMPORARY}`,
  NOTE,
  `${NOTE}${TEMPORARY}`,
  `${NOTE}${UPDATES}`,
  `${NOTE}${UPDATES}${TEMPORARY}`,
  'lock',
  'wal',
  'snapshots',
  // The file system creates this at the top of a volume.
  'lost+found',
  // The directory may be the home of a service's user, where the commands keep their compile cache.
  '.cache',
]);

/** The prefix of the folders in which a node keeps its old data after it has rejoined without them. */
const RETIRED = 'retired-';

/** The errors from a parent directory that this process may traverse but not read. */
const NOT_OURS: ReadonlySet<string | undefined> = new Set(['EACCES', 'EPERM', 'EINVAL', 'EROFS']);

/** The data directory of one node: its identity, its lock, and the paths of its files. */
export class DataDirectory {
  readonly #options: DataDirectoryOptions;
  readonly path: string;
  readonly log: string;
  readonly snapshots: string;
  readonly note: string;
  readonly initialState: string;

  constructor(options: DataDirectoryOptions) {
    this.#options = options;
    this.path = options.path;
    this.log = `${options.path}/wal`;
    this.snapshots = `${options.path}/snapshots`;
    this.note = `${options.path}/${NOTE}`;
    this.initialState = `${options.path}/initial-state`;
  }

  /** Returns a file or folder that an open directory must have but that was deleted; null if none was. */
  async findMissing(): Promise<string | null> {
    const { fileSystem } = this.#options;
    for (const path of [
      this.path,
      `${this.path}/${IDENTITY}`,
      this.snapshots,
      `${this.log}/${WATERMARK_NAME}`,
    ])
      if ((await fileSystem.kind(path)) === null) return path;
    const files = await fileSystem.list(this.log);
    return files.some(({ name }) => name.endsWith('.wal')) ? null : `${this.log}/*.wal`;
  }

  /** Takes the lock, and makes sure that the directory is complete and belongs to this node. */
  async open(): Promise<FileLock> {
    const isNew = await this.#ensure(this.path);
    // Check before locking, so that not even a lock file is put into a directory that is not ours.
    if (!isNew) await this.#isOurs();
    const lock = await this.#lock();
    try {
      if (await this.#isOurs()) await this.#checkComplete();
      else await this.#initialise();
      return lock;
    } catch (error) {
      await lock.release().catch(() => undefined);
      throw error;
    }
  }

  /** Creates `path` and its missing parents. Returns whether `path` was missing. */
  async #ensure(path: string): Promise<boolean> {
    const kind = await this.#kind(path);
    if (kind === 'directory') return false;
    if (kind !== null)
      throw new StorageError('not_a_directory', `expected a directory, found a ${kind}: ${path}`, { path });
    const parent = dirname(path);
    if (parent !== path) await this.#ensure(parent);
    try {
      await this.#options.fileSystem.makeDirectory(path);
    } catch (error) {
      // Another process created the directory first. The lock will decide which process may use it.
      if (errno(error) === 'EEXIST') return this.#ensure(path);
      // The parent exists, yet nothing can be created in it, as in a virtual file system such as /proc.
      if (errno(error) === 'ENOENT')
        throw new StorageError(
          'not_writable',
          `the directory ${path} cannot be created in this file system`,
          { path, cause: error },
        );
      throw ioError('make the directory', path, error);
    }
    await syncParent(this.#options.fileSystem, path);
    return true;
  }

  async #kind(path: string): Promise<FileKind | null> {
    try {
      return await this.#options.fileSystem.kind(path);
    } catch (cause) {
      if (errno(cause) !== 'ENOTDIR') throw ioError('look for', path, cause);
      throw new StorageError('not_a_directory', `a part of ${path} is not a directory`, { path, cause });
    }
  }

  /**
   * Whether the directory has our identity. Returns false if it has no identity and may be initialised. Changes
   * nothing.
   */
  async #isOurs(): Promise<boolean> {
    const { fileSystem, identity } = this.#options;
    const path = `${this.path}/${IDENTITY}`;
    const found = await readIdentity(fileSystem, path);
    if (found !== null) {
      assertIdentity(found, identity, this.path);
      return true;
    }
    const entries = await attempt('list', this.path, () => fileSystem.list(this.path));
    const foreign = entries.map((entry) => entry.name).filter((name) => !isExpected(name));
    if (foreign.length > 0)
      throw new StorageError(
        'foreign_files',
        `${this.path} is not the data directory of a node, but contains other files (${foreign.slice(0, 3).join(', ')}); expected an empty directory, or one with a file "${IDENTITY}"`,
        { path: this.path },
      );
    return false;
  }

  async #lock(): Promise<FileLock> {
    const { fileSystem, onWarning } = this.#options;
    const path = `${this.path}/lock`;
    let lock: FileLock;
    try {
      lock = await fileSystem.lock(path);
    } catch (cause) {
      if (!(cause instanceof LockHeldError)) throw ioError('lock', path, cause);
      throw new StorageError('locked', whoHolds(this.path, path, cause), { path: this.path, cause });
    }
    if (lock.weak)
      onWarning({
        code: 'weak_lock',
        message: `${path} is guarded by a process id only, because "flock" is not available`,
        path,
      });
    return lock;
  }

  async #checkComplete(): Promise<void> {
    if ((await this.#kind(this.log)) !== 'directory')
      throw new StorageError('corrupt_log', `the log is missing: no directory ${this.log}`, {
        path: this.log,
      });
    if ((await this.#kind(this.snapshots)) !== 'directory')
      throw new StorageError(
        'corrupt_snapshot',
        `the snapshots are missing: no directory ${this.snapshots}`,
        { path: this.snapshots },
      );
    const { sequences } = await listLogFiles(this.#options.fileSystem, this.log);
    if (sequences.length === 0)
      throw new StorageError('corrupt_log', `the log is missing: no segment in ${this.log}`, {
        path: this.log,
      });
    await this.#syncNames();
  }

  /**
   * The identity file is written last. If it exists, everything else that this method creates has been created, so
   * anything that is missing later has been lost.
   */
  async #initialise(): Promise<void> {
    const { fileSystem, identity } = this.#options;
    await this.#refuseWithoutIdentity();
    await this.#ensure(this.log);
    await this.#ensure(this.snapshots);
    await this.#syncNames();
    await this.#syncAncestors();
    await this.#ensureFirstSegment();
    await this.#ensureWatermark();
    await writeIdentity(fileSystem, `${this.path}/${IDENTITY}`, identity);
  }

  /**
   * Syncs the parent directories. An earlier process may have created them, and died before their names were durable. A
   * parent that this process may not read was created by another user, and is skipped.
   */
  async #syncAncestors(): Promise<void> {
    for (let path = this.path; path !== dirname(path);) {
      path = dirname(path);
      try {
        await this.#options.fileSystem.syncDirectory(path);
      } catch (error) {
        if (!NOT_OURS.has(errno(error))) throw ioError('sync the directory', path, error);
      }
    }
  }

  async #syncNames(): Promise<void> {
    const { fileSystem } = this.#options;
    await attempt('sync the directory', this.path, () => fileSystem.syncDirectory(this.path));
  }

  /**
   * Refuses a directory that has data but no identity. A missing identity is normal if an earlier start was interrupted
   * before writing it. But a node writes data only after that step, so a directory with data must have an identity.
   */
  async #refuseWithoutIdentity(): Promise<void> {
    const hasNote = (await this.#kind(this.note)) !== null;
    const isUsed = hasNote || (await this.#hasSnapshots()) || (await this.#logIsUsed());
    if (!isUsed) return;
    const path = `${this.path}/${IDENTITY}`;
    throw new StorageError(
      'corrupt_identity',
      `${path} is missing although a node has stored data beside it`,
      {
        path,
      },
    );
  }

  async #hasSnapshots(): Promise<boolean> {
    if ((await this.#kind(this.snapshots)) === null) return false;
    const { fileSystem } = this.#options;
    const entries = await attempt('list', this.snapshots, () => fileSystem.list(this.snapshots));
    return entries.some((entry) => isSnapshotName(entry.name));
  }

  async #logIsUsed(): Promise<boolean> {
    if ((await this.#kind(this.log)) === null) return false;
    const { fileSystem, identity } = this.#options;
    const files = await listLogFiles(fileSystem, this.log);
    if (files.sequences.length === 0) return false;
    const { replay } = await examineLog(fileSystem, this.log, files, { identity, watermark: null });
    return replay.last.index > 0 || replay.hardState.term > 0;
  }

  async #ensureFirstSegment(): Promise<void> {
    const { fileSystem, identity, random, segmentBytes } = this.#options;
    const files = await listLogFiles(fileSystem, this.log);
    if (files.sequences.length > 0) {
      await attempt('sync the directory', this.log, () => fileSystem.syncDirectory(this.log));
      return;
    }
    for (const path of files.temporary) await attempt('remove', path, () => fileSystem.remove(path));
    const start = { index: logIndex(0), term: term(0) };
    const blank = await makeBlank({ fileSystem, directory: this.log }, segmentBytes);
    const salt = random.uint32();
    const hardState = { term: term(0), votedFor: null };
    const header = { identity, sequence: 1, salt, chain: 0, base: start, last: start, hardState };
    const whole = { resumes: null, lost: null };
    const segment = await createSegment(fileSystem, this.log, blank, { ...header, ...whole });
    await segment.close();
  }

  async #ensureWatermark(): Promise<void> {
    const { fileSystem, identity } = this.#options;
    if ((await this.#kind(`${this.log}/${WATERMARK_NAME}`)) !== null) return;
    const hardState = { term: term(0), votedFor: null };
    await createWatermark(fileSystem, this.log, identity, { sequence: 1, durable: 0, hardState });
  }
}

function whoHolds(directory: string, lock: string, { pid, host }: LockHeldError): string {
  const holder = pid === null ? 'another process' : `process ${pid}`;
  if (host === null) return `${directory} is in use by ${holder}`;
  return (
    `${directory} is in use by ${holder} on the machine ${JSON.stringify(host)}, as far as can be told from here. ` +
    `If nothing uses it there any more, remove the file ${lock} and start again`
  );
}

function isExpected(name: string): boolean {
  return EXPECTED.has(name) || name.startsWith('lock.') || name.startsWith(RETIRED);
}
