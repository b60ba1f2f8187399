// Early commit: a distant follower commits an entry before the leader does.
//
// An entry of the leader's term is committed as soon as a quorum has it on disk, whoever knows that first (Raft §5.3).
// Usually the leader does, and tells the followers. For a client beside a distant follower, that takes a second round
// trip: the follower's acknowledgement travels to the leader, and the commit index travels back. So the leader sends an
// `early-commit`, which says: "I would commit up to this index if you acknowledged it." The follower then commits as
// far as its own disk has reached. With three voters, the leader can say so as soon as its own disk has the entries.
//
// The follower's commit is the one that the leader would have made if the acknowledgement had taken no time:
//
// - The leader counts only durable copies: its own, and those that were acknowledged in its term.
// - The follower counts only its durable entries, and commits only up to an entry of the leader's term. By log matching,
//   that entry and all earlier ones are the leader's. Figure 8 of the paper does not arise.
// - The follower commits only while it is still in the leader's term, so it has not voted in a later one. Each member of
//   the quorum thus had the entry before any later vote, and every later leader has it too (Raft §5.4.3).
// - The leader says nothing while its configuration is uncommitted, or before it has committed an entry of its term. The
//   quorum is therefore one of a committed configuration. If the leader begins a change afterwards, the new
//   configuration follows the entry in the log. Until it commits, and the entry with it, it includes the old quorums.
//
// The leader's commit index is then no longer the newest in the cluster. A follower may have acknowledged a write that
// the leader has not committed, so every read waits for the highest index that the leader has announced; see
// `readIndex`. Under writes, a read thus waits for a follower's disk. That is little beside a distant round trip, but
// much beside a local one, or beside a read from a lease. So the leader tells only distant followers, only about
// entries for which their clients wait, and never if leases are used.
import { awaitCommit } from './heartbeats.ts';
import type { Leadership } from './leadership.ts';
import type { CommitRequest, EarlyCommit } from './message.ts';
import { reachedByQuorum } from './quorum.ts';
import type { RaftState } from './state.ts';
import { logIndex, type NodeId } from './types.ts';

/** The index up to which the leader knows its log to be durable on `voter`. */
export function durableOn(state: RaftState, leadership: Leadership, voter: NodeId): number {
  return voter === state.id ? state.durability.index : (leadership.progress.get(voter)?.match ?? 0);
}

/** Tells each distant follower how far it may commit the entries that it waits for, once it has stored them. */
export function announceEarlyCommits(state: RaftState, leadership: Leadership): void {
  for (const [peer, progress] of leadership.progress) {
    if (progress.distance !== 'far' || progress.state !== 'replicate' || !mayAnnounce(state, leadership))
      continue;
    const reached = reachedByQuorum(state.configuration, (voter) =>
      voter === peer ? Infinity : durableOn(state, leadership, voter),
    );
    const isWatched = leadership.ticks - progress.watchedAt < state.config.electionTicks;
    const index = logIndex(
      Math.min(reached, progress.next - 1, isWatched ? Infinity : progress.awaitedThrough),
    );
    const isNews = index > Math.max(progress.announced, progress.sentCommit);
    if (!isNews || state.log.termAt(index) !== state.term) continue;
    progress.announced = index;
    if (index > leadership.announced) leadership.announced = index;
    state.out.send(peer, { type: 'early-commit', term: state.term, index });
  }
}

/** A follower repeats this request for as long as its clients wait for every commit. */
export function handleCommitRequest(
  state: RaftState,
  leadership: Leadership,
  peer: NodeId,
  { index }: CommitRequest,
): void {
  const progress = leadership.progress.get(peer);
  if (progress !== undefined) progress.watchedAt = leadership.ticks;
  awaitCommit(state, leadership, peer, Math.min(index, state.log.last.index));
}

function mayAnnounce(state: RaftState, { lease }: Leadership): boolean {
  return lease === null && state.knowsCommit && state.configurationIndex <= state.commit;
}

/** The sender leads the current term. */
export function handleEarlyCommit(state: RaftState, message: EarlyCommit): void {
  const known = state.earlyCommit;
  if (known?.term !== message.term || known.index < message.index) state.earlyCommit = message;
  commitEarly(state);
}

/** Commits the entries that the leader has announced, as far as they are durable on this node. */
export function commitEarly(state: RaftState): void {
  const { earlyCommit, durability, log } = state;
  if (earlyCommit?.term !== state.term) return;
  const index = Math.min(earlyCommit.index, durability.index);
  if (log.termAt(index) === state.term) state.commitTo(index);
}
