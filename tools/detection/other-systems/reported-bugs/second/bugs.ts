import type { ReportedBug } from '../reported-bug.ts';

/** The bugs of the second set of servers. Like the bugs of the first set, they may be used to tune the runner. */
export const SECOND_BUGS: readonly ReportedBug[] = [
  {
    id: 'vote-compares-index-only',
    server: 'raft',
    what: 'A voter compares only the last indexes of the two logs, and not their last terms.',
    trigger:
      'The leader is cut off and stores more uncommitted entries than the next leader commits. The ' +
      'partition heals as the new leader is killed, and the old leader wins with its longer log, so ' +
      'acknowledged writes are lost.',
    source: 'https://github.com/sile/noraft/pull/22',
  },
  {
    id: 'late-vote-counted',
    server: 'raft',
    what: 'A candidate counts a vote that was granted in one of its earlier terms.',
    trigger:
      'The reply with a vote is delayed until the candidate has begun its next term, in which the voter ' +
      'elects the third node. Two leaders store different entries at the same index and term, and a ' +
      'read after a later failover misses an acknowledged write.',
    source: 'https://github.com/ktoso/akka-raft/issues/46',
  },
  {
    id: 'read-before-first-commit',
    server: 'raft',
    what: 'A new leader serves reads before it has committed an entry of its own term.',
    trigger:
      'The leader is killed right after it acknowledged a write, or all nodes restart. A read reaches ' +
      'the new leader before its first entry is committed, and returns an older value. Network delay ' +
      'lengthens this interval.',
    source: 'https://github.com/etcd-io/etcd/issues/7331',
  },
  {
    id: 'read-without-majority',
    server: 'raft',
    what: 'The leader answers a read without confirming with a majority that it still leads.',
    trigger:
      'The leader is cut off from the other nodes but not from its clients. The others elect a leader ' +
      'and overwrite a key, and the old leader returns the earlier value.',
    source: 'https://github.com/deventlab/d-engine/issues/381',
  },
  {
    id: 'waiter-matched-by-index',
    server: 'raft',
    what:
      'A former leader acknowledges a waiting write when its index is committed, although another ' +
      'leader has put a different entry there.',
    trigger:
      'The leader is paused or cut off, and stores a write that it cannot replicate. While the client ' +
      "still waits, it receives the new leader's entry at that index, and reports success for the " +
      'discarded write.',
    source: 'https://github.com/kurrent-io/KurrentDB/issues/3472',
  },
  {
    id: 'heartbeat-commits-unmatched',
    server: 'raft',
    what:
      "A heartbeat carries the leader's whole commit index, even to a follower whose log is not known " +
      'to match that far.',
    trigger:
      'A leader with uncommitted entries is replaced, and gets a heartbeat from the new leader before ' +
      'the entries that replace its own. It applies its own entries. It then acknowledges them to ' +
      'clients that still wait, or serves the wrong state when it leads again.',
    source: 'https://github.com/scylladb/scylladb/issues/10578',
  },
  {
    id: 'snapshot-merged-into-state',
    server: 'raft',
    what:
      'A follower adds the keys of a received snapshot to its state, and does not clear the state ' +
      'first.',
    trigger:
      'A follower is paused or cut off while a key is deleted and the leader compacts its log. The ' +
      'follower installs the snapshot and becomes the leader without a restart in between, and a read ' +
      'returns the deleted value.',
    source: 'https://github.com/jgroups-extras/jgroups-raft/issues/301',
  },
  {
    id: 'truncation-not-stored',
    server: 'raft',
    what: 'A follower removes conflicting entries from its log in memory, but they stay in the file.',
    trigger:
      'A former leader has its uncommitted entries replaced, and restarts before its next snapshot. It ' +
      'loads the removed entries, with the later ones at wrong indexes. If it wins the next election, ' +
      'as it can after a kill of all nodes, it applies writes that were never committed.',
    source: 'https://github.com/qdrant/qdrant/pull/1329',
  },
  {
    id: 'quorum-of-nodes-thought-up',
    server: 'quorum',
    what:
      'A coordinator that gets no reply goes on if a majority is regarded as up, instead of counting ' +
      'the nodes that replied.',
    trigger:
      'A node is cut off without a reset of its connections. For three seconds it still regards the ' +
      'others as up, so it returns stale values and acknowledges writes that only it has stored.',
    source: 'https://github.com/basho/riak_kv/issues/388',
  },
  {
    id: 'late-promise-counted',
    server: 'quorum',
    what:
      'A proposer that retries with a higher ballot counts a promise that was given for its earlier ' +
      'ballot.',
    trigger:
      'A promise is delayed beyond the timeout of its phase. Meanwhile the other two nodes complete a ' +
      'write that does not reach the proposer. The retry, with a still higher ballot, builds on the old ' +
      'value in the late promise, and the write is lost.',
    source: 'https://github.com/luohaha/MyPaxos/issues/18',
  },
  {
    id: 'promise-pruned',
    server: 'quorum',
    what:
      'An acceptor discards its promise when it has finished its part of a round, so it no longer ' +
      'refuses lower ballots.',
    trigger:
      'Two nodes prepare the same key. The accept request of the lower ballot is delayed until the ' +
      'higher one has completed, and is then granted too, so both operations succeed on the same old ' +
      'value. Contention alone can cause this order.',
    source: 'https://github.com/scylladb/scylladb/issues/6154',
  },
  {
    id: 'stale-backup-promoted',
    server: 'primary-backup',
    what: 'A backup may become the primary although it is not in the in-sync set.',
    trigger:
      'A backup is down or cut off while appends are acknowledged. It then reaches the other backup but ' +
      'not the primary, takes over, and serves lists without those elements.',
    source: 'https://github.com/elastic/elasticsearch/issues/14671',
  },
  {
    id: 'answer-before-set-shrinks',
    server: 'primary-backup',
    what:
      'When a backup does not answer, the primary acknowledges the batch before it has recorded that ' +
      'this backup left the in-sync set.',
    trigger:
      'A backup misses an append, and the primary is killed or cut off between its answer and the ' +
      'change of the view. That backup is still eligible, takes over, and lacks the acknowledged ' +
      'element.',
    source: 'https://github.com/cloudamqp/lavinmq/pull/2002',
  },
  {
    id: 'backup-ignores-offset',
    server: 'primary-backup',
    what: 'A backup adds received entries to the end of its log, whatever offset they were sent for.',
    trigger:
      'A backup stores an entry but its receipt is late or lost, so it gets the entry again, or it is ' +
      'behind when the primary changes. When it later takes over, reads show an element twice or lack ' +
      'one.',
    source: 'https://github.com/pragmaticalabs/pragmatica/issues/260',
  },
  {
    id: 'abort-after-timeout',
    server: 'primary-backup',
    what:
      'When no backup answers in time, the primary rolls the batch back and reports a definite failure, ' +
      'although a backup may have stored it.',
    trigger:
      'The backups that are in sync are paused or delayed beyond the timeout while an append is on its ' +
      'way. One of them stores it and later takes over. Reads then show the failed element, and lack ' +
      'the one that was acknowledged at its offset.',
    source: 'https://github.com/memgraph/memgraph/pull/381',
  },
  {
    id: 'lease-on-wall-clock',
    server: 'lease',
    what: 'The end of a lease is measured on the wall clock.',
    trigger:
      'The wall clock of the server jumps forward while a lock is held, and another owner acquires the ' +
      'lock before the lease has really ended.',
    source: 'https://github.com/valkey-io/valkey/issues/2651',
  },
  {
    id: 'release-by-anyone',
    server: 'lease',
    what: 'A release frees the lock without checking that its sender is the holder.',
    trigger:
      'A release arrives after the lease of its sender has ended and a second owner has the lock, for ' +
      'example after a pause, or it follows an acquire that was lost in a kill. A third owner then ' +
      'acquires the lock while the second holds it.',
    source: 'https://github.com/delta-io/delta-rs/pull/440',
  },
  {
    id: 'sync-only-on-timer',
    server: 'queue',
    what: 'The server answers before it has synced the journal, and syncs only periodically.',
    trigger:
      'The node loses power after it acknowledged an enqueue and before the next checkpoint, and the ' +
      'message is lost.',
    source: 'https://github.com/nats-io/nats-server/issues/7564',
  },
  {
    id: 'stale-write-position',
    server: 'queue',
    what:
      'After a restart the server continues the journal at the position in its last checkpoint, and so ' +
      'replaces the records after it.',
    trigger:
      'The server is killed between two checkpoints. Messages that were enqueued since the last one are ' +
      'lost, and those that were dequeued since then may be delivered again.',
    source: 'https://github.com/nsqio/go-diskqueue/issues/28',
  },
  {
    id: 'next-id-from-count',
    server: 'queue',
    what:
      'After a restart the next id of a queue is the number of its messages plus one, although their ' +
      'ids need not begin at one.',
    trigger:
      'The server restarts when a queue has delivered some messages and still holds others. A later ' +
      'enqueue gets the id of a message that is still waiting, and overwrites it.',
    source: 'https://github.com/hazelcast/hazelcast/issues/1165',
  },
];
