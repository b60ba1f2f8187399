import { openBackup, type OpenBackup } from './backup-file.ts';
import type { BackupKey } from './backup-types.ts';
import { checkState } from './state-check.ts';
import type { StoredObject } from './objects/object-store.ts';

/** @internal A backup that can be restored. */
export interface VerifiedBackup extends Omit<OpenBackup, 'chunks'> {
  /** The size of the backed-up state in bytes. */
  readonly bytes: number;
}

/**
 * Checks a backup by the same rules as `seaworthy-server restore`. It keeps all keys in memory, but no values. `key` is
 * null for a backup that is not encrypted. Fails with `BackupError`, or with the errors of `fs.open`.
 *
 * @internal
 */
export async function verifyBackup(
  from: string | StoredObject,
  key: BackupKey | null,
): Promise<VerifiedBackup> {
  const { chunks, ...about } = await openBackup(from, key);
  return { ...about, bytes: await checkState(about.header, chunks) };
}
