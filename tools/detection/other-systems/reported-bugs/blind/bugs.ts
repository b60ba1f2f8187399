import type { ReportedBug } from '../reported-bug.ts';

/**
 * These bugs were written without running the default fault plan against them. They are keyed by the folder whose
 * servers have the switch for the bug.
 */
export const BLIND_BUGS: Readonly<Record<'second' | 'held-out', readonly ReportedBug[]>> = {
  second: [
    {
      id: 'raft-log-synced-at-commit',
      server: 'raft',
      what: 'The log is synced when entries commit, so a follower confirms entries that are not yet durable.',
      trigger:
        'The leader acknowledges a write. Both followers, or the only one that has the entry, lose power before they learn that it committed. They elect one of themselves while the old leader is down, cut off or slower to campaign, and the write is gone.',
      source: 'https://github.com/camunda/camunda/issues/4160',
    },
    {
      id: 'raft-own-vote-not-recorded',
      server: 'raft',
      what: 'A candidate counts its own vote but does not record it, so it can also vote for a rival in the same term.',
      trigger:
        'On slow links, two nodes with equal logs campaign in one term and their requests cross. Both lead until the first heartbeat of the other arrives, and each logs a different write at the same index and term. The next leader takes the two for the same entry, so the other node acknowledges a write that reads never show.',
      source: 'https://github.com/vesoft-inc/nebula/pull/3415',
    },
    {
      id: 'raft-failed-snapshot-stops-replication',
      server: 'raft',
      what: 'When the transfer of a snapshot fails, the leader goes on waiting for it and sends that follower only heartbeats.',
      trigger:
        'A follower is down until the leader has compacted past it, so a transfer fails. It returns, and the same happens to the other follower under the same leader. The heartbeats prevent an election, and no write commits again although all nodes are up.',
      source: 'https://github.com/dgraph-io/dgraph/pull/2707',
    },
    {
      id: 'raft-unanswered-forward-reported-failed',
      server: 'raft',
      what: 'A follower reports a forwarded write that got no reply with the same definite failure as one that it never sent.',
      trigger:
        'The leader replicates a forwarded write and is killed, paused or cut off before it replies. The write commits, and a read shows a write that was reported as failed.',
      source: 'https://github.com/matrixarkai/TemporalStore/pull/196',
    },
    {
      id: 'quorum-promise-reports-last-seen-ballot',
      server: 'quorum',
      what: 'A promise reports the highest ballot that the acceptor had seen instead of the ballot at which it accepted its value.',
      trigger:
        'An isolated node raises its own ballot for a key with every retry while the others change the key. After the partition its old value has the highest ballot and is chosen again. A prepare that overtakes the accept request of another coordinator can have the same effect.',
      source: 'https://github.com/efficient/epaxos/issues/20',
    },
    {
      id: 'quorum-timed-out-change-repeated',
      server: 'quorum',
      what: 'After its accept phase times out, a change is retried as a new request, although the first attempt may have taken effect.',
      trigger:
        'The replies to an accept request take longer than the timeout because of a slow link, a pause or a short partition. The retry of a compare-and-set finds its own value and answers false, and reads then show that value.',
      source: 'https://github.com/yugabyte/yugabyte-db/issues/399',
    },
    {
      id: 'pb-divergent-tail-kept',
      server: 'primary-backup',
      what: 'A backup compares its log with that of the primary by offset alone, so it keeps different entries of an earlier epoch.',
      trigger:
        'The primary is cut off or killed with an append that no backup has. Another node takes over and acknowledges an append at that offset. The old primary rejoins the in-sync set with its own entry and later takes over, and reads lack the acknowledged append.',
      source: 'https://github.com/apache/fluss/issues/4269',
    },
    {
      id: 'pb-old-primary-not-fenced',
      server: 'primary-backup',
      what: 'A node stores entries from the primary of an earlier epoch.',
      trigger:
        'The primary is paused or cut off with an append that it has not yet replicated. Another node takes over and acknowledges appends. The old primary returns and sends its entry before it hears of the new epoch, and the new primary truncates its log to store it.',
      source: 'https://github.com/reddb-io/reddb/issues/835',
    },
    {
      id: 'lease-not-refreshed-at-recovery',
      server: 'lease',
      what: 'A recovered lock ends at its stored wall-clock deadline instead of getting a full lease.',
      trigger:
        'A lock is acquired, the clock jumps forward by more than the rest of the lease, and the server restarts while the clock is ahead. Another owner acquires the lock before the lease has really run out.',
      source: 'https://github.com/etcd-io/etcd/issues/2660',
    },
    {
      id: 'queue-checkpoint-skips-concurrent-changes',
      server: 'queue',
      what: 'A checkpoint is written in the background, and it replaces the journal up to its end at that time, including changes made since the messages were collected.',
      trigger:
        'An enqueue or a dequeue is acknowledged while a checkpoint is being written, and the server restarts in any way before the next checkpoint. The message is lost or delivered again.',
      source: 'https://github.com/TopGunBuild/topgun/pull/50',
    },
    {
      id: 'queue-empty-checkpoint-fatal',
      server: 'queue',
      what: 'The checkpoint is overwritten in place without a sync, and the server refuses to start if it is empty or incomplete.',
      trigger:
        'The power fails while the last checkpoint is not yet on disk, or the server is stopped before it has written its first one. Every later start fails.',
      source: 'https://github.com/elastic/logstash/issues/8218',
    },
  ],
  'held-out': [
    {
      id: 'raft-leader-counts-unwritten-entries',
      server: 'raft',
      what: 'The leader counts itself towards the majority for entries that it has only in memory, and writes them once a second.',
      trigger:
        'One follower lags or is cut off, so writes are acknowledged with one durable copy on the other. The leader is killed and restarts. It forms a majority with the lagging follower while the other is down or cut off, and the writes are gone.',
      source: 'https://github.com/deventlab/d-engine/pull/447',
    },
    {
      id: 'raft-applied-index-not-restored',
      server: 'raft',
      what: 'After a restart, the stored state is loaded without its applied index, so the entries that the log still has are applied again.',
      trigger:
        'A node compacts its log and restarts. Among the trailing entries is an append to a key that no later entry overwrites. The node becomes leader, and a read of that key shows the append twice.',
      source: 'https://github.com/shaj13/raft/issues/27',
    },
    {
      id: 'quorum-request-id-reused',
      server: 'quorum',
      what: 'The id of a request that timed out is used again on the same connection, so its late reply answers another request.',
      trigger:
        'A link is slower than the timeout, or a replica is paused for longer. A late reply with the version of one key completes the quorum of a read of another key, which returns that value if its counter is higher.',
      source: 'https://github.com/apache/cassandra-python-driver/pull/1114',
    },
    {
      id: 'quorum-closed-connection-kept',
      server: 'quorum',
      what: 'An established connection that the peer has closed stays cached, so no new one is opened.',
      trigger:
        'Two nodes restart, together or one after the other, while the third stays up. The third never reaches a quorum again, and all its operations fail.',
      source: 'https://github.com/InterCooperative-Network/icn/pull/2505',
    },
    {
      id: 'quorum-counter-not-restored',
      server: 'quorum',
      what: 'Recovery restores the values but not their logical clocks, so later versions can be ordered before earlier ones.',
      trigger:
        'One node misses a write, and a node that has it restarts. A read through these two prefers the old value. Or two nodes restart and acknowledge a write with a low counter, which the old version on the third then replaces.',
      source: 'https://github.com/theinterfold/interfold/issues/1669',
    },
    {
      id: 'pb-truncates-to-commit-point-at-start',
      server: 'primary-backup',
      what: 'At startup, a node truncates its log to the last commit point that it stored, which lags behind the real one.',
      trigger:
        'An append is acknowledged, and all nodes restart before a later append stores the new commit point. Or the only backup that has the append restarts as the primary is cut off. The next primary lacks the append.',
      source: 'https://github.com/liftbridge-io/liftbridge/pull/80',
    },
    {
      id: 'pb-connection-reset-fatal',
      server: 'primary-backup',
      what: 'An error on an accepted connection is not handled and ends the process.',
      trigger:
        'A peer is killed with a reply unread, or it closes its connection after a timeout while this node is paused or slow and the node then replies. The connection is reset, and the node crashes.',
      source: 'https://github.com/evs-broadcast/node-emberplus/issues/23',
    },
    {
      id: 'lease-table-empty-after-restart',
      server: 'lease',
      what: 'The server starts with an empty table of locks and grants them at once.',
      trigger:
        'The server restarts while a lock is held, and is back before the lease has run out. Another owner acquires the lock.',
      source: 'https://github.com/rustfs/rustfs/issues/5940',
    },
    {
      id: 'queue-stale-lock-file',
      server: 'queue',
      what: 'The data directory is locked with a file that only a graceful shutdown removes.',
      trigger: 'The server is killed. Every later start finds the lock file and fails.',
      source: 'https://github.com/MaterializeInc/materialize/pull/7781',
    },
  ],
};
