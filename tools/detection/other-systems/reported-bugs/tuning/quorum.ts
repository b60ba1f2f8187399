import type { ReportedBug } from '../reported-bug.ts';

export const QUORUM_BUGS: readonly ReportedBug[] = [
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
    id: 'versions-by-wall-clock',
    server: 'quorum',
    what: 'Writes are serialized, but the version with the latest wall-clock time wins.',
    trigger:
      'Clocks differ by more than the time between two writes of a key, and the later write goes through the node that is behind.',
    source: 'https://github.com/AppScale/gts/pull/2330',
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
];
