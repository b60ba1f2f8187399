/**
 * What went wrong in the storage.
 *
 * - `invalid_argument`: the call itself is wrong.
 * - `locked`: another process, or another call in this process, holds the data directory.
 * - `not_a_directory`: the path of the data directory does not lead to a directory.
 * - `not_writable`: this process may not write to the data directory.
 * - `foreign_files`: a directory without an identity holds files that this package did not write.
 * - `wrong_cluster`, `wrong_node`: the directory belongs to another cluster or to another node.
 * - `unknown_format`: the directory, a segment, a snapshot or the note was written by a newer version.
 * - `corrupt_identity`, `corrupt_log`, `corrupt_snapshot`, `corrupt_note`: the stored data differ from what was
 *   written.
 * - `snapshot_not_found`: no such snapshot is stored.
 * - `disk_full`: no space, or no quota, was left.
 * - `sync_failed`: the disk failed to make a write durable, so it is unknown whether the write was stored.
 * - `io_failed`: any other failure of the file system.
 * - `superseded`: a snapshot that was being received was abandoned, because a later transfer has begun.
 * - `closed`: the store was closed.
 */
export type StorageErrorCode =
  | 'invalid_argument'
  | 'locked'
  | 'not_a_directory'
  | 'not_writable'
  | 'foreign_files'
  | 'wrong_cluster'
  | 'wrong_node'
  | 'unknown_format'
  | 'corrupt_identity'
  | 'corrupt_log'
  | 'corrupt_snapshot'
  | 'corrupt_note'
  | 'snapshot_not_found'
  | 'disk_full'
  | 'sync_failed'
  | 'io_failed'
  | 'superseded'
  | 'closed';

/** Further facts about a {@link StorageError}. */
export interface StorageErrorOptions {
  readonly path: string;
  readonly cause?: unknown;
  /** Default: true for `locked`, false otherwise. */
  readonly retryable?: boolean;
}

/** The one error class of `@seaworthy/storage-fs`; match on `code`. */
export class StorageError extends Error {
  override readonly name = 'StorageError';
  readonly code: StorageErrorCode;
  /** Whether the same call can succeed later, once an operator or another process has removed the cause. */
  readonly retryable: boolean;
  /** The file or directory that is at fault. */
  readonly path: string;

  constructor(code: StorageErrorCode, message: string, options: StorageErrorOptions) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.path = options.path;
    this.retryable = options.retryable ?? code === 'locked';
  }
}

/** The POSIX name of a file system's error, such as `ENOSPC`; undefined for anything else. */
export function errno(error: unknown): string | undefined {
  if (typeof error !== 'object' || error === null || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}

const NO_SPACE: ReadonlySet<string | undefined> = new Set(['ENOSPC', 'EDQUOT', 'EFBIG']);
const NO_PERMISSION: ReadonlySet<string | undefined> = new Set(['EACCES', 'EPERM', 'EROFS']);
const NO_DESCRIPTOR: ReadonlySet<string | undefined> = new Set(['EMFILE', 'ENFILE']);

/** Whether a file system refused a call because too many files are open, by this process or on the whole machine. */
export function isOutOfDescriptors(error: unknown): boolean {
  return NO_DESCRIPTOR.has(errno(error));
}

/** Wraps the failure of one file-system call. A {@link StorageError} is returned unchanged. */
export function ioError(action: string, path: string, cause: unknown): StorageError {
  if (cause instanceof StorageError) return cause;
  const reason = cause instanceof Error ? cause.message : String(cause);
  const message = `cannot ${action} ${path}: ${reason}`;
  const code = errno(cause);
  if (action.startsWith('sync')) return new StorageError('sync_failed', message, { path, cause });
  if (NO_SPACE.has(code)) return new StorageError('disk_full', message, { path, cause });
  if (NO_PERMISSION.has(code)) return new StorageError('not_writable', message, { path, cause });
  return new StorageError('io_failed', message, { path, cause, retryable: isOutOfDescriptors(cause) });
}

/** Makes a `disk_full` error retryable. Use it only for files on which nothing depends until they are complete. */
export function retryableIfFull(error: unknown): unknown {
  if (!(error instanceof StorageError) || error.code !== 'disk_full') return error;
  const { code, message, path, cause } = error;
  return new StorageError(code, message, { path, cause, retryable: true });
}

/** Whether the disk could not read some stored data. That is damage to these data, not a failure of the whole disk. */
export function isUnreadable(error: StorageError): boolean {
  return error.code === 'io_failed' && errno(error.cause) === 'EIO';
}

/** Runs one file-system call, and turns its failure into a {@link StorageError} that names the action and the path. */
export async function attempt<Value>(
  action: string,
  path: string,
  call: () => Promise<Value>,
): Promise<Value> {
  try {
    return await call();
  } catch (cause) {
    throw ioError(action, path, cause);
  }
}

/** The error for a file that a newer version wrote. */
export function unknownFormat(path: string, found: number, supported: number): StorageError {
  const message = `${path} has format ${found}; this version knows formats up to ${supported}`;
  return new StorageError('unknown_format', message, { path });
}
