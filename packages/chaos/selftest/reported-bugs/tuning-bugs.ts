import type { ReportedBug } from './reported-bug.ts';

/** The bugs that may guide changes to the runner. */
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
  {
    id: 'commit-beyond-match',
    server: 'raft',
    what: 'A follower limits the commit index by the end of its log instead of the last matched entry.',
    trigger:
      'A leader is cut off with uncommitted writes and returns before its successor compacts. An empty append makes it apply them, and it serves reads of those keys.',
    source: 'https://github.com/atomix/copycat/issues/265',
  },
  {
    id: 'no-entry-at-start-of-term',
    server: 'raft',
    what: 'A new leader serves reads without first committing an entry of its term.',
    trigger:
      'A node with an old commit index is elected, as after a restart of all nodes, and a read precedes the first write.',
    source: 'https://github.com/adjoint-io/raft/pull/54',
  },
  {
    id: 'leader-lease-on-wall-clock',
    server: 'raft',
    what: 'The leader serves reads under a lease, and times it and its quorum check by the wall clock.',
    trigger:
      'The clock of the leader jumps back after its last contact with a follower, and it stays cut off while a successor commits writes.',
    source: 'https://github.com/sofastack/sofa-jraft/pull/26',
  },
  {
    id: 'read-trusts-role',
    server: 'raft',
    what: 'A leader serves reads on its role alone, which only a periodic quorum check ends.',
    trigger:
      'The leader is cut off or paused, a successor commits a write, and the old leader reads that key before it steps down.',
    source: 'https://github.com/sofastack/sofa-jraft/issues/25',
  },
  {
    id: 'candidacy-not-persisted',
    server: 'raft',
    what: 'A candidate stores neither its new term nor its own vote.',
    trigger:
      'The leader is cut off or paused. Its successor commits writes, restarts in the old term, and hears first from the old leader, which has not yet stepped down and now confirms stale reads or overwrites entries.',
    source: 'https://github.com/wenweihu86/raft-java/issues/57',
  },
  {
    id: 'vote-ignores-log-term',
    server: 'raft',
    what: 'A voter compares logs by length alone.',
    trigger:
      'A leader that is cut off appends at least as many entries as its successor commits, then returns and wins an election.',
    source: 'https://github.com/sile/noraft/pull/22',
  },
  {
    id: 'proposal-error-ignored',
    server: 'raft',
    what: 'A write is acknowledged without checking whether its proposal succeeded.',
    trigger: 'A leader that is cut off takes a write, which times out and is missing from later reads.',
    source: 'https://github.com/otoolep/hraftd/pull/6',
  },
  {
    id: 'overwrite-fatal',
    server: 'raft',
    what: 'The log storage treats the overwriting of an entry as an error.',
    trigger:
      'A leader is cut off with uncommitted entries, returns before its successor compacts, and crashes.',
    source: 'https://github.com/restatedev/restate/pull/2536',
  },
  {
    id: 'versions-by-wall-clock',
    server: 'quorum',
    what: 'Writes are serialized, but the version with the latest wall-clock time wins.',
    trigger:
      'Clocks differ by more than the time between two writes of a key, and the later write goes through the node that is behind.',
    source: 'https://github.com/AppScale/gts/pull/2330',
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
    id: 'expiry-on-wall-clock',
    server: 'lock',
    what: 'Leases expire by the wall clock.',
    trigger:
      'The clock jumps forward past the expiry of a held lock, at most 30 s, and another owner asks for it.',
    source: 'https://github.com/gchq/stroom/pull/5772',
  },
  {
    id: 'log-not-replayed',
    server: 'lock',
    what: 'The log is written durably but not applied at startup.',
    trigger: 'The server restarts while a lock is held, and another owner asks for it within the lease.',
    source: 'https://github.com/mgodave/barge/issues/4',
  },
  {
    id: 'saved-only-at-shutdown',
    server: 'outbox',
    what: 'The broker keeps messages in memory and saves them only at a graceful shutdown.',
    trigger: 'The broker is killed while a queue has messages.',
    source: 'https://github.com/nsqio/nsq/issues/755',
  },
  {
    id: 'torn-record-fatal',
    server: 'outbox',
    what: 'An incomplete last record prevents the broker from starting.',
    trigger: 'The broker loses power during an append, and part of the record survives.',
    source: 'https://github.com/amelielabs/amelie/issues/58',
  },
  {
    id: 'snapshot-merged-into-state',
    server: 'raft',
    what: 'A received snapshot is added to the existing state instead of replacing it.',
    trigger:
      'A follower is away while a key is deleted and the others compact. The snapshot it receives lacks the key, and it serves the old value before the next write.',
    source: 'https://github.com/jgroups-extras/jgroups-raft/issues/301',
  },
  {
    id: 'append-after-stepping-down',
    server: 'raft',
    what: 'A queued proposal is appended with the current term, without checking again that the node leads.',
    trigger:
      'A leader whose log is fully replicated is paused for about a second, so that a successor is elected but its own quorum check does not fail. It takes a write just before it learns the new term, and keeps that entry in place of the one from its successor.',
    source: 'https://github.com/camunda/camunda/issues/5360',
  },
  {
    id: 'late-vote-counted',
    server: 'raft',
    what: 'A candidate counts a vote that was granted in an earlier term.',
    trigger:
      'The round trips of a candidate take between 0.6 and 1 s, so a vote arrives after it has started its next election. The other two elect a leader in that same term, and both leaders take writes.',
    source: 'https://github.com/andreev-io/little-raft/issues/44',
  },
  {
    id: 'term-in-reply-ignored',
    server: 'raft',
    what: 'The leader does not adopt a higher term from the reply to an append.',
    trigger:
      'A follower is cut off long enough to raise its term. After its return it rejects every append, and serves nothing for as long as the leader stays.',
    source: 'https://github.com/matrixarkai/TemporalStore/pull/116',
  },
  {
    id: 'snapshot-index-behind-data',
    server: 'raft',
    what: 'The index of a snapshot is lowered to retain some entries, although its data includes them.',
    trigger:
      'A node restarts from a snapshot or receives one, applies an append among the retained entries a second time, and serves that key before it is overwritten.',
    source: 'https://github.com/deventlab/d-engine/issues/418',
  },
  {
    id: 'read-index-shared',
    server: 'raft',
    what: 'A read that arrives while the leader confirms an earlier one gets the index of the earlier one.',
    trigger:
      'Links have uneven delays. A write is acknowledged during a confirmation, and a later read joins that confirmation through a follower that has not yet learned of the commit.',
    source: 'https://github.com/tikv/tikv/pull/7995',
  },
  {
    id: 'late-promise-counted',
    server: 'quorum',
    what: 'A promise that arrives late for one ballot is counted for the next ballot of the operation.',
    trigger:
      'Two nodes compete for a key. One retries with an old promise before the write of the other reaches it, and replaces that acknowledged write with a result based on the older value.',
    source: 'https://github.com/luohaha/MyPaxos/issues/18',
  },
  {
    id: 'read-skips-accept',
    server: 'quorum',
    what: 'A read or a cas that does not match ends after the first phase. Here that also omits the write-back.',
    trigger:
      'A write is accepted by one node only, because of a competing ballot or a partition. One read includes that node and returns the value, and a later read from the other two returns the older one.',
    source: 'https://github.com/scylladb/scylladb/issues/6299',
  },
  {
    id: 'replies-not-compared',
    server: 'quorum',
    what: 'The coordinator counts the replies of a quorum without comparing them, and uses the first.',
    trigger: 'A node misses a write, and coordinates the next read or cas of that key.',
    source: 'https://github.com/Netflix/dynomite/pull/199',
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
    id: 'release-ignores-owner',
    server: 'lock',
    what: 'A release removes the lock whoever holds it.',
    trigger:
      'A client releases a lock that another holds, after an acquire with an unknown outcome, a repeated release or the end of its lease. A third then acquires it.',
    source: 'https://github.com/Eshajha19/agri/issues/2197',
  },
  {
    id: 'revocation-not-rechecked',
    server: 'lock',
    what: 'A background task finds expired leases and revokes them later without looking at them again.',
    trigger:
      'A lock is abandoned for 30 s, as after a lost answer or release. A new owner takes it within the 100 ms before the revocation, and another asks while that owner holds it.',
    source: 'https://github.com/PrefectHQ/prefect/issues/22983',
  },
  {
    id: 'batch-dropped-as-duplicate',
    server: 'outbox',
    what: 'The broker drops a whole batch if its first message is a duplicate.',
    trigger:
      'The broker stores a delivery but the confirmation is lost or late, and the sender accepts more messages before it retries.',
    source: 'https://github.com/apache/pulsar/issues/6273',
  },
  {
    id: 'removed-before-confirmation',
    server: 'outbox',
    what: 'A sender takes messages out of its queue when it sends them, and does not put them back after a failure.',
    trigger:
      'A delivery fails because the broker is down or cut off, and a later one succeeds before the sender restarts.',
    source: 'https://github.com/PostHog/posthog-js-lite/pull/177',
  },
];
