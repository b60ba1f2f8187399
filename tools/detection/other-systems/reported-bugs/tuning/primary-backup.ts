import type { ReportedBug } from '../reported-bug.ts';

export const PRIMARY_BACKUP_BUGS: readonly ReportedBug[] = [
  {
    id: 'full-copy-offset-stale',
    server: 'primary-backup',
    what: 'The offset of a full copy is taken before a wait during which the copy grows.',
    trigger:
      'A backup returns at least 200 records behind while a group commit is open, and fails its offset assertion.',
    source: 'https://github.com/dragonflydb/dragonfly/issues/3112',
  },
  {
    id: 'replication-not-resumed',
    server: 'primary-backup',
    what: 'A backup does not resume an interrupted replication stream.',
    trigger:
      'The primary restarts or a link fails, and the backup is not restarted afterwards. It stays stale, and with both backups affected no write succeeds.',
    source: 'https://github.com/microsoft/garnet/pull/1305',
  },
  {
    id: 'rollback-after-timeout',
    server: 'primary-backup',
    what: 'The primary rolls a write back when no backup confirms it in time.',
    trigger:
      'A record reaches a backup, but a pause or partition delays all confirmations past the timeout. That backup then serves the failed write.',
    source: 'https://github.com/memgraph/memgraph/pull/381',
  },
  {
    id: 'replicated-before-durable',
    server: 'primary-backup',
    what: 'Records are sent out before they are stored, so their offsets can be reused after a crash.',
    trigger:
      'The primary is killed during a group commit that a backup has received, and their logs differ from then on.',
    source: 'https://github.com/bluesky-social/jetstream/issues/345',
  },
  {
    id: 'resume-ignores-queued-batch',
    server: 'primary-backup',
    what: 'A backup stores batches in the background, and resumes from what it had stored when the connection broke.',
    trigger:
      'The primary is killed within 50 ms after a batch reached a backup. The backup stores that batch twice, fails its offset assertion, and serves the duplicates after a restart.',
    source: 'https://github.com/OpenAtomFoundation/pikiwidb/issues/2659',
  },
  {
    id: 'offset-advanced-early',
    server: 'primary-backup',
    what: 'A backup advances its offset before it has stored the batch: in memory in the report, and on disk here.',
    trigger:
      'A backup is killed or loses power between the two writes, and returns fewer than 200 records behind. It skips the batch and fails its offset assertion.',
    source: 'https://github.com/tursodatabase/libsql/pull/398',
  },
  {
    id: 'unconfirmed-tail-truncated',
    server: 'primary-backup',
    what: 'At startup the primary removes the records that no backup had confirmed.',
    trigger:
      'The primary is killed after a backup received a batch and before any confirmation of it arrived. That backup keeps the batch and misses the acknowledged records that take its offsets.',
    source: 'https://github.com/MariaDB/server/pull/3099',
  },
  {
    id: 'full-copy-appended',
    server: 'primary-backup',
    what: 'A backup appends a full copy to its stored log instead of replacing it.',
    trigger:
      'A backup with some records returns at least 200 records behind, and restarts after the full copy. It then serves its earlier records twice.',
    source: 'https://github.com/HarperFast/harper/issues/1115',
  },
  {
    id: 'backlog-gap-ignored',
    server: 'primary-backup',
    what: 'The primary continues from the start of its backlog when the requested offset is older.',
    trigger:
      'A backup returns more than 200 records behind. It stores the batch, fails its offset assertion, and serves a log with a gap after a restart.',
    source: 'https://github.com/arangodb/arangodb/pull/4488',
  },
  {
    id: 'backlog-waits-for-write',
    server: 'primary-backup',
    what: 'After a restart the primary sends none of its stored records until it gets a new one.',
    trigger:
      'The primary restarts while a backup lacks acknowledged records, and no write follows. That backup stays stale.',
    source: 'https://github.com/reductstore/reductstore/issues/427',
  },
  {
    id: 'checkpoint-behind-data',
    server: 'primary-backup',
    what: 'A backup saves its offset only every 10 s, and resumes from it without removing the records stored since.',
    trigger:
      'A backup is killed after it has stored records since its checkpoint, and returns while that checkpoint is fewer than 200 records behind. It stores them again and fails its offset assertion.',
    source: 'https://github.com/dbtrail/dbtrail/issues/759',
  },
  {
    id: 'lost-batch-never-resent',
    server: 'primary-backup',
    what: 'The primary waits for the confirmation of a lost batch for ever, while heartbeats keep the stream alive.',
    trigger:
      'A partition or pause makes a backup give up on a request that the primary answers with records. That backup stays stale until it or the primary restarts, and with both backups affected no write succeeds.',
    source: 'https://github.com/OpenAtomFoundation/pikiwidb/pull/926',
  },
];
