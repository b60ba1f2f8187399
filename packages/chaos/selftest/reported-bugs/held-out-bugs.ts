import type { ReportedBug } from './reported-bug.ts';

/** The bugs that only measure the runner. One that has guided a change to it moves to the tuning set. */
export const HELD_OUT_BUGS: readonly ReportedBug[] = [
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
