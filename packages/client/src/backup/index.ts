/**
 * The file format of `seaworthy backup`. Exported for Seaworthy's own packages; it may change in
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
