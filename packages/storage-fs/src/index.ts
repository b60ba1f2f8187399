/**
 * A write-ahead log and a snapshot store for `@seaworthy/core`, on files.
 *
 * @packageDocumentation
 */
export { StorageError, type StorageErrorCode, type StorageErrorOptions } from './errors.ts';
export {
  LockHeldError,
  type DirectoryEntry,
  type DiskSpace,
  type FileHandle,
  type FileKind,
  type FileLock,
  type FileSystem,
  type OpenMode,
} from './file-system/file-system.ts';
export type { Note } from './note.ts';
export { openStorage, type Storage, type StorageOptions, type SyncMode } from './storage.ts';
export type { StorageWarning, WarningListener } from './warnings.ts';
