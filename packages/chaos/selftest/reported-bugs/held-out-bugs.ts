import type { ReportedBug } from './reported-bug.ts';

/** The bugs that only measure the runner. One that has guided a change to it moves to the tuning set. */
export const HELD_OUT_BUGS: readonly ReportedBug[] = [
  {
    id: 'snapshot-not-synced',
    server: 'raft',
    what: 'A snapshot is put in place without fsync, and the entries that it covers are removed.',
    trigger:
      'Nodes lose power after a compaction and return with an empty snapshot. If a majority does, or one of them is elected, acknowledged writes are lost or the cluster stops serving.',
    source: 'https://github.com/hashicorp/consul/issues/3362',
  },
  {
    id: 'read-round-kept-across-terms',
    server: 'raft',
    what: 'A follower confirms the highest read round it has seen from any leader, without a reset in a new term.',
    trigger:
      'A leader has counted fewer reads than a predecessor, so old replies confirm its reads. It is cut off or paused, a successor commits a write, and it reads that key before it steps down.',
    source: 'https://github.com/rabbitmq/ra/pull/340',
  },
  {
    id: 'known-batch-not-confirmed',
    server: 'raft',
    what: 'A follower does not advance its reported position for a batch of limited size that it already holds.',
    trigger:
      'A follower holds at least 10 entries beyond the position from which the leader resumes, after a lost reply or a change of leader. It gets the same batch for as long as that leader stays, and its reads fail.',
    source: 'https://github.com/yugabyte/yugabyte-db/issues/32876',
  },
  {
    id: 'second-vote-in-term',
    server: 'raft',
    what: 'A follower that has voted for one candidate also votes for another in the same term.',
    trigger:
      'Two candidates that cannot reach each other ask the third node before either has sent it an append. Both lead, and acknowledge different writes at the same index.',
    source: 'https://github.com/camunda/camunda/issues/5356',
  },
  {
    id: 'old-leader-still-followed',
    server: 'raft',
    what: 'A node in a newer term keeps confirming the appends of the old leader until it hears from a new one.',
    trigger:
      'A follower votes while the leader is paused or delayed, and an append of that leader arrives before the first of the winner. The old leader acknowledges a write that the winner lacks.',
    source: 'https://github.com/tarantool/tarantool/issues/7253',
  },
  {
    id: 'uncertain-write-retried',
    server: 'quorum',
    what: 'A write or cas is tried again although some replicas accepted it.',
    trigger:
      'A competing round adopts a value that a minority accepted. The retry reports a mismatch for a cas that took effect, or applies a write again after a later one.',
    source: 'https://github.com/apache/cassandra-java-driver/pull/588',
  },
  {
    id: 'write-back-to-one-replica',
    server: 'quorum',
    what: 'The write-back of a read counts as done when one replica has accepted it.',
    trigger:
      'A write is accepted by one node only. A read through that node returns it although the others reject or miss the write-back, and a later read from those two returns the older value.',
    source: 'https://github.com/scylladb/scylladb/issues/24630',
  },
  {
    id: 'reply-counted-twice',
    server: 'quorum',
    what: 'Replies are counted without regard to their sender. Here the second comes from resending a request to all replicas.',
    trigger:
      'A coordinator hears from neither peer for 300 ms, and its own replica forms the quorum. It serves stale reads and acknowledges writes that the others lack.',
    source: 'https://github.com/alphaonedev/ai-memory-mcp/issues/341',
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
    id: 'acquire-not-atomic',
    server: 'lock',
    what: 'An acquire checks that the lock is free and stores its owner in a later step.',
    trigger: 'Two owners ask for a free lock within 2 ms, as after a pause of the server, and both get it.',
    source: 'https://github.com/RamaAditya49/titen/issues/24',
  },
  {
    id: 'expired-lease-kept',
    server: 'lock',
    what: 'An expired lease still blocks other owners.',
    trigger:
      'A lock is abandoned, as after a lost answer or release. Nobody can acquire it again, even after 30 s.',
    source: 'https://github.com/syncable-dev/memtrace-public/issues/20',
  },
  {
    id: 'marked-received-before-stored',
    server: 'outbox',
    what: 'The broker records a sequence number before it has stored the message: in memory in the report, and on disk here.',
    trigger:
      'The broker is killed or loses power between the two writes, and drops the retry of that delivery as a duplicate.',
    source: 'https://github.com/apache/pulsar/issues/5218',
  },
  {
    id: 'routes-not-restored',
    server: 'outbox',
    what: 'After a restart the broker has no routes to its recovered queues, and confirms and drops messages for them.',
    trigger: 'The broker restarts, and a message is enqueued for a queue that existed before.',
    source: 'https://github.com/wso2-attic/ballerina-message-broker/issues/364',
  },
];
