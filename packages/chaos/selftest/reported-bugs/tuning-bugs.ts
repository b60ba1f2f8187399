import type { ReportedBug } from './reported-bug.ts';

/** The half that may guide changes to the runner, drawn at random for each server. */
export const TUNING_BUGS: readonly ReportedBug[] = [
  {
    id: 'empty-log-has-term-zero',
    server: 'raft',
    what: 'A voter whose log is fully compacted takes its last term for 0.',
    trigger:
      'The leader is lost just after a follower compacted its whole log, and a node that lacks committed entries asks for its vote first.',
    source: 'https://github.com/eBay/NuRaft/pull/668',
  },
  {
    id: 'snapshot-never-sent',
    server: 'raft',
    what: 'The leader keeps offering its oldest log position to a follower that needs a snapshot.',
    trigger: 'A follower is away while the others compact. It never catches up, and its reads fail for ever.',
    source: 'https://github.com/camunda/camunda/pull/4451',
  },
  {
    id: 'forwarded-write-retried',
    server: 'raft',
    what: 'A follower forwards a write once more when its outcome is unknown.',
    trigger:
      'A forwarded append or cas commits but its answer is lost or late, and the retry reaches a leader.',
    source: 'https://github.com/fluree/db/pull/1839',
  },
  {
    id: 'directory-not-synced',
    server: 'raft',
    what: 'The directory is not synced after a new log file is put in place.',
    trigger:
      'A majority loses power after a compaction and before any other sync of the directory. The rename is undone, and later entries are lost.',
    source: 'https://github.com/ClickHouse/ClickHouse/issues/116316',
  },
  {
    id: 'log-behind-snapshot-fatal',
    server: 'raft',
    what: 'A node refuses to start if its log ends before its snapshot.',
    trigger: 'A lagging follower is killed between storing a received snapshot and resetting its log.',
    source: 'https://github.com/canonical/raft/issues/199',
  },
  {
    id: 'removed-entry-reported-failed',
    server: 'raft',
    what: 'A proposal whose entry is truncated or replaced by a snapshot is reported as refused.',
    trigger:
      'A leader replicates a write and is cut off before the reply. Its successor commits it, compacts, and sends the snapshot while the client still waits.',
    source: 'https://github.com/databendlabs/openraft/issues/2095',
  },
  {
    id: 'log-not-synced',
    server: 'raft',
    what: 'Entries and votes are acknowledged without fsync.',
    trigger: 'A majority loses power and elects a leader that lacks acknowledged writes.',
    source: 'https://github.com/robustmq/robustmq/pull/2039',
  },
  {
    id: 'success-without-quorum',
    server: 'quorum',
    what: 'A write succeeds with only the local copy when the other replicas give no answer.',
    trigger:
      'A coordinator is cut off between the two phases of a write, and the others read the key after the acknowledgement and before overwriting it.',
    source: 'https://github.com/qoollo/bob/issues/470',
  },
  {
    id: 'acceptor-not-synced',
    server: 'quorum',
    what: 'Promises and accepted values are acknowledged without fsync.',
    trigger: 'Two nodes lose power and then form the quorum of a read.',
    source: 'https://github.com/deven96/ahnlich/pull/387',
  },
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
    id: 'append-after-torn-record',
    server: 'lock',
    what: 'Recovery stops at a torn record but leaves it in the file, which hides all later records.',
    trigger:
      'A power loss tears a record. A lock granted afterwards is held through a second restart and granted again.',
    source: 'https://github.com/pmcfadin/cqlite/issues/1390',
  },
  {
    id: 'deduplication-in-memory',
    server: 'outbox',
    what: 'The state for detecting duplicates does not survive a restart.',
    trigger:
      'The broker stores a delivery and restarts before the sender has recorded the confirmation, so the retry is enqueued too.',
    source: 'https://github.com/JKHeadley/instar/pull/987',
  },
  {
    id: 'sequence-reset-by-empty-file',
    server: 'outbox',
    what: 'The new file of a drained outbox is not synced, and an empty file resets the sequence number.',
    trigger:
      'A sender loses power between a compaction and its next append. The broker drops its next messages as duplicates.',
    source: 'https://github.com/nats-io/nats-server/pull/6882',
  },
  {
    id: 'removal-not-persisted',
    server: 'outbox',
    what: 'A removal changes only the memory: of a queue in the report, and of a message here.',
    trigger: 'The broker restarts after a dequeue and delivers the message again.',
    source: 'https://github.com/cloudamqp/lavinmq/issues/209',
  },
];
