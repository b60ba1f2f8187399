import type { ReportedBug } from './reported-bug.ts';

/** The half that only measures the runner and must not guide changes to it, drawn at random for each server. */
export const HELD_OUT_BUGS: readonly ReportedBug[] = [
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
];
