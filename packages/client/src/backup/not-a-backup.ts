import { BackupError } from './backup-error.ts';

/** The magic numbers of gzip, zip and Zstandard, in hexadecimal. */
const COMPRESSED = /^(1f8b|504b0304|28b52ffd)/;
/** The magic number of etcd's database, which follows a page header. */
const ETCD = /^.{32}edda0ced/;
const REPLICA = 'seaworthy-replica-backup ';
const SEGMENT = 'seaworthy-archive ';
const MAGIC_BYTES = 20;

/**
 * The error for a file that is not a backup. `head` is the start of the file. The message gives advice for the kinds of
 * file that are often mistaken for a backup.
 */
export function notABackup(head: Buffer): BackupError {
  const start = head.toString('hex', 0, MAGIC_BYTES);
  if (COMPRESSED.test(start)) return new BackupError('this is not a backup but a compressed file; unpack it');
  if (head.toString('latin1', 0, REPLICA.length) === REPLICA)
    return new BackupError(
      'this is a backup of a replica, not of the key-value server; use restoreReplica()',
    );
  if (head.toString('latin1', 0, SEGMENT.length) === SEGMENT)
    return new BackupError('this is not a backup but one segment of an archive; name the whole archive');
  if (ETCD.test(start))
    return new BackupError(
      'this is not a backup but a snapshot of etcd; check it with `seaworthy-server restore FILE --verify`, as a local file',
    );
  return new BackupError('this is not a backup');
}
