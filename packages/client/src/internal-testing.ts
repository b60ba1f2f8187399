/**
 * What this package shares with the tests of Seaworthy's other packages. It may change in any release.
 *
 * @internal
 * @packageDocumentation
 */
export { Archiver, type ArchiverEvent } from './admin/backup/archiver.ts';
export { verifyArchive } from './backup/archive/verify-archive.ts';
