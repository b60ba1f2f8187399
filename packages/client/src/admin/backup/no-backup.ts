import { SeaworthyError } from '../../errors.ts';
import type { takeBackup as takeBackupToFile } from './take-backup.ts';

/** The implementation of the import `#take-backup` on a platform without files. */
export const takeBackup: typeof takeBackupToFile = () =>
  Promise.reject(new SeaworthyError('unsupported', 'a backup is written to a file, which needs Node.js'));
