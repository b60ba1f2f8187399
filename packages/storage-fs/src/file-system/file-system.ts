/** The kind of thing at a path. */
export type FileKind = 'file' | 'directory' | 'other';

/** One name in a directory. */
export interface DirectoryEntry {
  readonly name: string;
  readonly kind: FileKind;
}

/**
 * How a file is opened. `read` and `write` need an existing file, and `write` allows reading too. `create` creates the
 * file for reading and writing, and fails with `EEXIST` if it exists. `synced` is like `write`, for callers that sync
 * after each write. The system may then sync within the write, so that the following {@link FileHandle.datasync} costs
 * nothing.
 */
export type OpenMode = 'read' | 'write' | 'create' | 'synced';

/** The space on a disk, in bytes. */
export interface DiskSpace {
  /** The space that this process may still use. */
  readonly free: number;
  readonly total: number;
}

/** An open file. Every read and write gives its position, since there is no cursor. */
export interface FileHandle {
  /** Resolves with the size of the file in bytes. */
  size(): Promise<number>;
  /**
   * Fills `target` with the bytes from `position` on, and resolves with the number of bytes read. That number is
   * smaller than requested only at the end of the file.
   */
  read(target: Uint8Array, position: number): Promise<number>;
  /** Writes all of `buffers`, one after the other, from `position`. The bytes must not change until it settles. */
  write(buffers: readonly Uint8Array[], position: number): Promise<void>;
  /** Makes the contents and the size durable; the file's name needs {@link FileSystem.syncDirectory}. */
  datasync(): Promise<void>;
  truncate(bytes: number): Promise<void>;
  close(): Promise<void>;
}

/** A lock that lasts until it is released or its process ends, however it ends. */
export interface FileLock {
  /** True if the lock relies on a process id, because the system offers nothing better. */
  readonly weak: boolean;
  release(): Promise<void>;
}

/** The error for a lock that is already held. Its `code` is `ELOCKED`. */
export class LockHeldError extends Error {
  override readonly name = 'LockHeldError';
  readonly code = 'ELOCKED';
  /** The process that holds the lock, where known. */
  readonly pid: number | null;
  /** The machine on which the holder runs or ran, if the holder cannot be seen from this machine. */
  readonly host: string | null;

  constructor(path: string, pid: number | null, host: string | null = null) {
    const where = host === null ? '' : ` on ${host}`;
    super(`${path} is locked by ${pid === null ? 'another process' : `process ${pid}`}${where}`);
    this.pid = pid;
    this.host = host;
  }
}

/**
 * The interface to the disk. Every path is absolute. A call rejects with an Error whose `code` is the POSIX name of the
 * failure (`ENOENT`, `ENOSPC`, `EIO`, …). Nothing is durable until it has been synced. Contents are synced with {@link
 * FileHandle.datasync}, and names with {@link syncDirectory}.
 */
export interface FileSystem {
  open(path: string, mode: OpenMode): Promise<FileHandle>;
  /** The kind of thing at `path`, or null if nothing is there. */
  kind(path: string): Promise<FileKind | null>;
  /** The names in a directory, sorted. */
  list(path: string): Promise<readonly DirectoryEntry[]>;
  /** Creates a directory. Its parent must exist. */
  makeDirectory(path: string): Promise<void>;
  /** Atomically renames `from` to `to`, replacing `to`. Both must be in the same directory. */
  rename(from: string, to: string): Promise<void>;
  /** Removes a file. */
  remove(path: string): Promise<void>;
  /** Makes the names in a directory durable. */
  syncDirectory(path: string): Promise<void>;
  /**
   * Takes the lock represented by the file `path`, and creates the file if needed. Rejects with {@link LockHeldError}.
   */
  lock(path: string): Promise<FileLock>;
  /**
   * Returns the space on the disk that holds `path`. The method is missing if the file system cannot report its space.
   */
  space?(path: string): Promise<DiskSpace>;
  /**
   * Takes all permissions from the group and from others, on a directory and on its direct entries. The method is missing
   * if the file system has no permissions.
   */
  makePrivate?(directory: string): Promise<void>;
}
