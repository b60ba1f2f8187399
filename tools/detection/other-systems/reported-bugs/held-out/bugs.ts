import type { ReportedBug } from '../reported-bug.ts';

export const HELD_OUT_BUGS: readonly ReportedBug[] = [
  {
    id: 'raft-vote-cleared-by-leader',
    server: 'raft',
    what: 'A node forgets its vote when it first hears from the leader of the current term.',
    trigger:
      'Two nodes campaign in one term. The third votes for one and gets its first, empty append. The delayed request of the other then arrives and is granted too. Both leaders accept writes at the same index and term, so one acknowledged write is lost.',
    source: 'https://github.com/camunda/camunda/issues/5356',
  },
  {
    id: 'raft-read-before-first-commit',
    server: 'raft',
    what: 'A new leader serves reads before it has committed an entry of its own term.',
    trigger:
      'The leader acknowledges a write and is killed before the followers learn the commit index, or all nodes restart. A read reaches the new leader and is confirmed by a follower that still lags, before the first entry of the term commits, so it returns an old value.',
    source: 'https://github.com/etcd-io/etcd/issues/7331',
  },
  {
    id: 'raft-read-without-quorum',
    server: 'raft',
    what: 'The leader answers reads from its own state without confirming that it still leads.',
    trigger:
      'The leader is isolated or paused, and the others elect a leader and overwrite a key. A client reads that key from the old leader before it steps down.',
    source: 'https://github.com/hashicorp/consul/issues/54',
  },
  {
    id: 'raft-snapshot-merged',
    server: 'raft',
    what: 'A received snapshot is merged into the existing state, so deleted keys survive.',
    trigger:
      'A follower that holds a key is away while the key is deleted and the leader compacts its log past that follower. It installs a snapshot and later becomes leader, and a client reads the key before it is overwritten.',
    source: 'https://github.com/jgroups-extras/jgroups-raft/issues/301',
  },
  {
    id: 'raft-commits-unverified-suffix',
    server: 'raft',
    what: 'A follower limits the commit index by the end of its own log instead of the last entry that the request verified.',
    trigger:
      'An isolated leader logs writes that never commit. It rejoins before the new leader compacts past it, and an empty probe makes it apply those writes instead of the real ones. It later becomes leader and serves the affected keys.',
    source: 'https://github.com/atomix/copycat/issues/265',
  },
  {
    id: 'raft-vote-ignores-log-term',
    server: 'raft',
    what: 'A voter compares only the lengths of the logs and not their last terms.',
    trigger:
      'An isolated leader logs more uncommitted entries than the majority commits in the meantime. It then wins an election with its longer log, and acknowledged writes are overwritten.',
    source: 'https://github.com/sile/noraft/pull/22',
  },
  {
    id: 'raft-step-down-reports-failure',
    server: 'raft',
    what: 'A leader that steps down answers its pending writes with the same definite failure as a write that it never logged.',
    trigger:
      'A write reaches a follower, but the leader steps down before it sees the reply, as after a pause or when a node with a higher term rejoins. The next leader commits the write, and a read shows a write that was reported as failed.',
    source: 'https://github.com/baidu/braft/issues/91',
  },
  {
    id: 'raft-storage-rejects-overwrite',
    server: 'raft',
    what: 'The log storage assumes that entries are only added at the end and throws when one must be replaced.',
    trigger:
      'A leader is isolated or killed with an uncommitted entry. It rejoins before the new leader compacts past it, receives a different entry for that index, and crashes.',
    source: 'https://github.com/restatedev/restate/pull/2536',
  },
  {
    id: 'quorum-background-read-repair',
    server: 'quorum',
    what: 'A read returns the newest version at once and repairs the other replicas in the background.',
    trigger:
      'A write has reached only its coordinator because of a delay or partition. A read there returns the new value, and a later read through the other two nodes returns the old one before the repair arrives.',
    source: 'https://github.com/cloudant/fabric/pull/5',
  },
  {
    id: 'quorum-wall-clock-versions',
    server: 'quorum',
    what: 'The version of a write is the wall-clock time of its coordinator, even if a higher version exists.',
    trigger:
      'One clock jumps. A write through the node that is ahead is followed by a write through a node that is behind, which is acknowledged but discarded, and reads return the earlier value.',
    source: 'https://github.com/endpointservices/mps3/issues/37',
  },
  {
    id: 'quorum-counts-local-fallback',
    server: 'quorum',
    what: 'The copy for an unreachable replica is stored on the coordinator and counts towards the write quorum.',
    trigger:
      'One peer is down and the link to the other is slow, or a partition begins between the two phases of a write. The write is acknowledged with one real copy, and a read through the other two nodes misses it.',
    source: 'https://github.com/qoollo/bob/issues/470',
  },
  {
    id: 'pb-promotes-lagging-backup',
    server: 'primary-backup',
    what: 'A backup takes over with its own log even if another backup is further ahead.',
    trigger:
      'One backup misses acknowledged appends while it is down, slow or partitioned. It takes over before it has caught up, and those appends disappear.',
    source: 'https://github.com/cloudnative-pg/cloudnative-pg/issues/1688',
  },
  {
    id: 'pb-dirty-read',
    server: 'primary-backup',
    what: 'The primary answers reads from its local log, including entries that no backup has.',
    trigger:
      'The primary is isolated, logs an append and shows it to a reader. A backup takes over without that append, and later reads lack it.',
    source: 'https://github.com/elastic/elasticsearch/issues/20031',
  },
  {
    id: 'pb-acknowledges-alone',
    server: 'primary-backup',
    what: 'The primary stops waiting for backups that it cannot reach and acknowledges writes that only it holds.',
    trigger:
      'The primary is isolated for longer than the replication timeout while clients still reach it. A backup takes over, and the appends that the old primary acknowledged are discarded.',
    source: 'https://github.com/elastic/elasticsearch/issues/10407',
  },
  {
    id: 'pb-forward-retried',
    server: 'primary-backup',
    what: 'A backup sends a forwarded write again when the first attempt gets no reply.',
    trigger:
      'A forwarded append is replicated, but its reply is lost or late because the primary is paused, isolated or slow. The retry reaches a working primary, and the element appears twice.',
    source: 'https://github.com/ArcadeData/arcadedb/pull/7650',
  },
  {
    id: 'lease-wall-clock-expiry',
    server: 'lease',
    what: 'Leases expire by the wall clock instead of a monotonic clock.',
    trigger:
      'The clock jumps forward while a lock is held, and another owner acquires it before the lease has really run out.',
    source: 'https://github.com/etcd-io/etcd/issues/6700',
  },
  {
    id: 'lease-release-ignores-owner',
    server: 'lease',
    what: 'A release frees the lock whoever holds it.',
    trigger:
      'A release is delayed, or the server is paused, until the lease has expired and a second owner has the lock. The late release frees it, and a third owner acquires it during the lease of the second.',
    source: 'https://github.com/delta-io/delta-rs/pull/440',
  },
  {
    id: 'queue-periodic-fsync',
    server: 'queue',
    what: 'Changes are acknowledged once written, and the file is synced only every five seconds.',
    trigger:
      'The power fails between two syncs. Acknowledged messages are lost, and delivered messages come back.',
    source: 'https://github.com/nats-io/nats-server/issues/7564',
  },
  {
    id: 'queue-next-id-from-count',
    server: 'queue',
    what: 'After a restart, the next message id is the number of restored messages instead of one above the highest id.',
    trigger:
      'The server restarts while a queue holds messages and some earlier ones have been dequeued. New ids reach the id of a message that is still waiting and overwrite it.',
    source: 'https://github.com/hazelcast/hazelcast/issues/1165',
  },
  {
    id: 'queue-appends-after-torn-tail',
    server: 'queue',
    what: 'Recovery stops at a damaged record but leaves it in the file, so new records are written behind it.',
    trigger:
      'A power loss tears the last append. The server restarts, acknowledges more operations, and restarts again before a compaction. Everything after the torn record is forgotten.',
    source: 'https://github.com/cloudamqp/lavinmq/pull/387',
  },
];
