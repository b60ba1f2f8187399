/** @internal The file is not a backup, is damaged or incomplete, or is encrypted with another key. */
export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly code = 'invalid_backup';
}
