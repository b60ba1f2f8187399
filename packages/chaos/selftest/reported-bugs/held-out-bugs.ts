import type { ReportedBug } from './reported-bug.ts';

/** The bugs that only measure the runner. One that has guided a change to it moves to the tuning set. */
export const HELD_OUT_BUGS: readonly ReportedBug[] = [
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
  {
    id: 'uncertain-write-reported-failed',
    server: 'quorum',
    what: 'A write that a minority has accepted is reported as a definite failure.',
    trigger:
      'A write or cas is accepted by its coordinator only, because of a competing ballot or a partition. A later round includes that node and adopts the value, and a read returns it.',
    source: 'https://github.com/scylladb/scylladb/issues/7258',
  },
  {
    id: 'promise-pruned',
    server: 'quorum',
    what: 'The promise of a completed round is removed, so that an older ballot can be accepted afterwards.',
    trigger:
      'A coordinator is delayed between its two phases while another completes a round on the same key. Its write or cas is then acknowledged, although the result of the other round stays.',
    source: 'https://github.com/scylladb/scylladb/issues/6154',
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
  {
    id: 'expiry-timer-not-cancelled',
    server: 'lock',
    what: 'The expiry timer of a lock is not cancelled at its release, and later releases the lock of another owner.',
    trigger:
      'The server runs for 30 s after a grant. Another owner holds the same lock when the timer fires, and a third asks for it before that owner is done.',
    source: 'https://github.com/cozy/cozy-data-system/pull/159',
  },
  {
    id: 'expiry-stored-separately',
    server: 'lock',
    what: 'The owner of a lock and its expiry are stored in two writes: by the client in the report, and by the server here.',
    trigger:
      'The server is killed or loses power between the two writes, and no release from that owner reaches it afterwards. Nobody can acquire the lock again, even after 30 s.',
    source: 'https://github.com/bbangert/beaker/pull/164',
  },
  {
    id: 'sequence-not-restored',
    server: 'outbox',
    what: 'A restarted sender numbers its messages from 1 again. Here undelivered messages still restore the number.',
    trigger:
      'A sender restarts with a drained outbox. The broker confirms its next messages and drops them as duplicates.',
    source: 'https://github.com/pathosDev/actor-ts/issues/726',
  },
  {
    id: 'full-outbox-acknowledges',
    server: 'outbox',
    what: 'A message that does not fit into the full outbox is discarded and still acknowledged.',
    trigger: 'The broker is down, paused or cut off while one sender takes more than 50 messages.',
    source: 'https://github.com/loopyard/loopyard/issues/78',
  },
];
