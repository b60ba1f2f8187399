import { SeaworthyError } from '../../errors.ts';
import type { takeBackup as takeBackupToFile } from './take-backup.ts';

/** What the import `#take-backup` leads to on a platform without files. */
export const takeBackup: typeof takeBackupToFile = () =>
  Promise.reject(new SeaworthyError('unsupported', 'a backup is written to a file, which needs Node.js'));
