/**
 * The formats of backups and archives. Exported for Seaworthy's own packages; it may change in
 * any release.
 *
 * @internal
 *
 * @packageDocumentation
 */
export { BackupError } from './backup-error.ts';
export {
  backupEnd,
  backupFrame,
  backupStart,
  BackupWriter,
  openBackup,
  type OpenBackup,
} from './backup-file.ts';
export type { BackupHeader, BackupKey } from './backup-types.ts';
export { verifyBackup, type VerifiedBackup } from './verify-backup.ts';
export { Archive, isArchive } from './archive/archive.ts';
export type { Base, Damage } from './archive/line.ts';
export {
  afterExpiry,
  basesFor,
  describeStretch,
  outlinesOf,
  stretchesOf,
  timeText,
  type LostLine,
  type Outline,
  type Stretch,
} from './archive/outline.ts';
export { encodeEntries, entriesOf, type ArchivedEntry, type SegmentHeader } from './archive/segment.ts';
export { isInS3 } from './objects/locations.ts';
export { ObjectStoreError } from './objects/object-store.ts';
