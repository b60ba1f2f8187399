import { BackupError, openBackup } from '@seaworthy/client/backup';

/**
 * Checks a backup that began after the write of `revision` was acknowledged. Returns the problem, or null if the backup
 * is complete and current.
 */
export async function findBackupProblem(file: string, revision: number): Promise<string | null> {
  try {
    const { header, chunks } = await openBackup(file, null);
    let bytes = 0;
    for await (const chunk of chunks) bytes += chunk.length;
    if (bytes === 0) return 'a backup holds no state';
    if (header.revision < revision)
      return `a backup of revision ${header.revision} lacks the acknowledged revision ${revision}`;
    return header.possiblyStale === true
      ? 'a backup that should be current is marked as possibly stale'
      : null;
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    return error.message;
  }
}
