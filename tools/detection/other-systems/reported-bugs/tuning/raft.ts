import type { ReportedBug } from '../reported-bug.ts';

export const RAFT_BUGS: readonly ReportedBug[] = [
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
    id: 'conflicting-tail-kept',
    server: 'raft',
    what: 'A follower replaces conflicting entries in place and keeps the entries after them.',
    trigger:
      'A leader is cut off with many uncommitted entries, returns before its successor compacts, and confirms new writes that the third node misses. The successor is lost while the old entries still end that log, so the third node gets the vote and the writes are lost.',
    source: 'https://github.com/mofa-org/mofa/issues/1150',
  },
  {
    id: 'compacted-position-conflicts',
    server: 'raft',
    what: 'A follower takes a previous entry that it has compacted for a conflict, and deletes its log.',
    trigger:
      'A follower compacts while it handles an append, and the reply is lost. If the snapshot of the leader is still older, the follower rejects every append and its reads fail for as long as that leader stays. A delayed append also deletes entries that it has confirmed.',
    source: 'https://github.com/databendlabs/openraft/issues/511',
  },
  {
    id: 'older-snapshot-installed',
    server: 'raft',
    what: 'A snapshot that is older than the applied index replaces the state, and the applied index stays.',
    trigger:
      'The leader compacts while a follower is slow, and sends it the snapshot together with later committed entries. The reply is lost and the same snapshot is sent again, or a delayed copy arrives late. The follower then serves values from before those entries.',
    source: 'https://github.com/databendlabs/openraft/pull/543',
  },
  {
    id: 'previous-entry-not-checked',
    server: 'raft',
    what: 'A follower accepts an append without checking that it has the previous entry.',
    trigger:
      'The leader changes while a follower lacks entries or has conflicting ones. That follower skips the missing writes or applies its own, and serves those keys.',
    source: 'https://github.com/ktoso/akka-raft/issues/32',
  },
  {
    id: 'acknowledged-by-position',
    server: 'raft',
    what: 'A pending write is acknowledged when the commit index passes its position, whichever entry is there.',
    trigger:
      'A leader that is cut off or paused takes a put, append or delete, and within 1.8 s learns that its successor has committed another entry at that index. The write is acknowledged and lost.',
    source: 'https://github.com/kurrent-io/KurrentDB/issues/3472',
  },
  {
    id: 'log-start-ahead-of-snapshot',
    server: 'raft',
    what: 'A follower moves the stored start of its log to a received snapshot before it has stored that snapshot.',
    trigger:
      'A lagging follower is killed or loses power between the two writes, and fails its range assertion at every start.',
    source: 'https://github.com/cubefs/cubefs/issues/2230',
  },
];
