/** A file that is no backup, or not a whole one, or is encrypted with another key. */
export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly code = 'invalid_backup';
}
