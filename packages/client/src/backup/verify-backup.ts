import { openBackup, type OpenBackup } from './backup-file.ts';
import type { BackupKey } from './backup-key.ts';
import { checkState } from './state-check.ts';

/** A backup that can be restored. */
export interface VerifiedBackup extends Omit<OpenBackup, 'chunks'> {
  /** The length of its state. */
  readonly bytes: number;
}

/**
 * Reads a backup by the rules of `seaworthy-server restore`. It keeps all keys in memory, but no values. `key`: null for a backup that
 * is not encrypted. Fails with `BackupError`, or as `fs.open` does.
 */
export async function verifyBackup(path: string, key: BackupKey | null): Promise<VerifiedBackup> {
  const { chunks, ...about } = await openBackup(path, key);
  return { ...about, bytes: await checkState(about.header, chunks) };
}
