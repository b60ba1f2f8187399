import type { AppendRequest, HeartbeatRequest } from './message.ts';
import type { RaftState } from './state.ts';
import type { Entry, LogIndex, LogPosition, NodeId, SnapshotMeta, Term } from './types.ts';

/** Follows `leader`, or no known leader, in `newTerm` (Raft §5.1). */
export function becomeFollower(state: RaftState, newTerm: Term, leader: NodeId | null): void {
  const led = state.current.role === 'leader' ? state.current : null;
  if (newTerm > state.term) state.setHardState({ term: newTerm, votedFor: null });
  if (state.current.role !== 'follower' || leader !== null) state.timer.redraw();
  if (leader !== null) state.heardLeader();
  else if (led !== null) state.forgetLeader();
  state.setRole({ role: 'follower' }, leader);
  if (led === null) return;
  state.out.push({ type: 'reads-refused', id: Number.MAX_SAFE_INTEGER, leader });
  if (led.transfer !== null) state.out.push({ type: 'transfer-ended' });
}

/** AppendEntries, receiver (Raft figure 2). The sender leads the current term. */
export function handleAppend(state: RaftState, from: NodeId, request: AppendRequest): void {
  const { previous, entries, round } = request;
  const reply = { term: state.term, round };
  if (contradictsCommit(state, request)) {
    state.ignore(from, 'conflicts_with_commit');
    return;
  }
  if (previous.index < state.commit) {
    // The request is old or duplicated. All entries up to the commit index agree with the log of every future leader,
    // so they can be acknowledged.
    state.out.promise(from, { type: 'append-accepted', ...reply, match: state.commit });
    return;
  }
  if (!state.log.contains(previous)) {
    const hint = state.log.lastIndexOfTermAtMost(previous.index, previous.term);
    state.out.send(from, { type: 'append-rejected', ...reply, previous: previous.index, hint });
    return;
  }
  store(state, entries);
  const verified = (previous.index + entries.length) as LogIndex;
  // Only entries that this request has verified may commit, because the log may continue with entries that no leader
  // has confirmed.
  state.commitTo(Math.min(request.commit, verified));
  state.out.promise(from, { type: 'append-accepted', ...reply, match: verified });
  // This message waits for the disk only so that it shares a frame with the acknowledgement.
  if (state.awaitsCommits && verified > state.commit)
    state.out.promise(from, { type: 'commit-request', term: state.term, index: verified });
}

/**
 * Whether the request has a different entry at a committed index. No leader can have such an entry unless some node has
 * lost data that it had promised to keep.
 */
function contradictsCommit(state: RaftState, { previous, entries }: AppendRequest): boolean {
  const { knownCommit } = state;
  if (previous.index > knownCommit) return false;
  const differs = (position: LogPosition): boolean =>
    position.index <= knownCommit && isOfAnotherHistory(state, position);
  return differs(previous) || entries.some(differs);
}

/**
 * Appends the entries that the log lacks. Existing entries that do not conflict with the request are kept, even if the
 * request ends before the log does (Raft §5.3).
 */
function store(state: RaftState, entries: readonly Entry[]): void {
  const first = entries.findIndex((entry) => !state.log.contains(entry));
  if (first === -1) return;
  const added = first === 0 ? entries : entries.slice(first);
  const from = (added[0] as Entry).index;
  if (from <= state.log.last.index) state.truncateLog(from);
  state.appendToLog(added);
}

export function handleHeartbeat(state: RaftState, from: NodeId, request: HeartbeatRequest): void {
  if (request.commit > state.log.last.index) {
    state.ignore(from, 'beyond_log');
    return;
  }
  state.commitTo(request.commit);
  state.out.send(from, { type: 'heartbeat-response', term: state.term, round: request.round });
  // Tells the leader in advance, so that it can let this node commit the next entries early.
  if (state.awaitsCommits && state.commit > 0)
    state.out.send(from, { type: 'commit-request', term: state.term, index: state.commit });
}

/** Decides whether an offered snapshot is needed. The sender leads the current term. */
export function handleSnapshotOffer(state: RaftState, from: NodeId, meta: SnapshotMeta): void {
  if (isOfAnotherHistory(state, meta)) {
    state.ignore(from, 'conflicts_with_commit');
    state.out.push({ type: 'snapshot-answer', accepted: false });
    return;
  }
  const needed = meta.index > state.commit && !state.log.contains(meta);
  state.out.push({ type: 'snapshot-answer', accepted: needed });
  if (!needed) acknowledgeSnapshot(state, from, meta);
}

/** InstallSnapshot, receiver, once all of it has arrived (Raft figure 13). */
export function handleSnapshotReceived(state: RaftState, from: NodeId, meta: SnapshotMeta): void {
  // The node was elected after it accepted the snapshot. A leader never replaces its log (Raft §5.3), and already holds
  // all committed entries.
  if (state.current.role === 'leader') return;
  if (isOfAnotherHistory(state, meta)) {
    state.ignore(from, 'conflicts_with_commit');
    return;
  }
  if (meta.index <= state.commit || state.log.contains(meta)) {
    acknowledgeSnapshot(state, from, meta);
    return;
  }
  state.resetLog(meta);
  const sequence = state.durability.issue(meta.index);
  state.out.push({ type: 'install', sequence, from, meta });
  state.out.promise(from, { type: 'append-accepted', term: state.term, match: meta.index, round: 0 });
}

/**
 * Whether a log with an entry at this position contradicts the entries that are committed on this node. The check
 * relies on terms never decreasing along a log.
 */
function isOfAnotherHistory({ log, knownCommit }: RaftState, { index, term }: LogPosition): boolean {
  if (index > knownCommit) return term < (log.termAt(knownCommit) as Term);
  const own = log.termAt(index);
  return own === undefined ? term > log.base.term : term !== own;
}

/**
 * Reports that the log already holds everything that the snapshot covers. Later entries stay, since they may have been
 * acknowledged.
 */
function acknowledgeSnapshot(state: RaftState, from: NodeId, meta: SnapshotMeta): void {
  state.commitTo(meta.index);
  state.out.promise(from, { type: 'append-accepted', term: state.term, match: state.commit, round: 0 });
}
