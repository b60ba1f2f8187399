import type { Leadership } from './leadership.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './state.ts';
import { logIndex, type LogIndex, type NodeId } from './types.ts';

/** The commit index for a follower, which never exceeds the entries that the follower is known to hold. */
function commitFor(state: RaftState, progress: Progress): LogIndex {
  // Once the entry at `match` is compacted, the leader cannot check that the peer still has it, and not an old copy of its disk.
  return logIndex(progress.match < state.log.base.index ? 0 : Math.min(progress.match, state.commit));
}

export function sendHeartbeat(
  state: RaftState,
  leadership: Leadership,
  peer: NodeId,
  progress: Progress,
): void {
  const commit = commitFor(state, progress);
  const { round } = leadership.reads;
  progress.heartbeatAt = leadership.ticks;
  progress.sentRound = round;
  progress.sentCommit = Math.max(progress.sentCommit, commit);
  state.out.send(peer, { type: 'heartbeat-request', term: state.term, commit, round });
}

export function broadcastHeartbeat(state: RaftState, leadership: Leadership): void {
  if (leadership.lease !== null) leadership.lease.begin(leadership.reads.open(), state.nowMs);
  leadership.intervalStart = leadership.ticks;
  for (const [peer, progress] of leadership.progress) sendHeartbeat(state, leadership, peer, progress);
}

/** A follower whose clients wait for a commit hears of it as soon as it holds the entry, not with the next heartbeat. */
export function sendAwaitedCommit(
  state: RaftState,
  leadership: Leadership,
  peer: NodeId,
  progress: Progress,
): void {
  if (Math.min(progress.awaitedThrough, commitFor(state, progress)) > progress.sentCommit)
    sendHeartbeat(state, leadership, peer, progress);
}

/** Ticks until a follower has had no heartbeat, nor an append in its place, for a whole interval. */
export function ticksUntilHeartbeat({ config }: RaftState, leadership: Leadership): number {
  // Leases are renewed, and a retained log is compacted, at each interval.
  const isPeriodic = leadership.lease !== null || leadership.retainsLog || leadership.progress.size === 0;
  let oldest = isPeriodic ? leadership.intervalStart : Infinity;
  for (const progress of leadership.progress.values()) {
    if (lacksRound(leadership, progress)) return 0;
    oldest = Math.min(oldest, progress.heartbeatAt);
  }
  return Math.max(0, oldest + config.heartbeatTicks - leadership.ticks);
}

/** Followers that got nothing since the last call get theirs early, so that an idle leader wakes once for all. */
export function sendDueHeartbeats(state: RaftState, leadership: Leadership): void {
  if (leadership.lease !== null) return broadcastHeartbeat(state, leadership);
  const dueThrough = Math.max(leadership.intervalStart, leadership.ticks - state.config.heartbeatTicks);
  leadership.intervalStart = leadership.ticks;
  for (const [peer, progress] of leadership.progress)
    if (progress.heartbeatAt <= dueThrough || lacksRound(leadership, progress))
      sendHeartbeat(state, leadership, peer, progress);
}

/** Sends the newest read round to the majority that answered first the last time, and to followers that lack a commit. */
export function sendRoundToQuickest(state: RaftState, leadership: Leadership): void {
  for (const [peer, progress] of leadership.progress)
    if (leadership.quickest.includes(peer) || commitFor(state, progress) > progress.sentCommit)
      sendHeartbeat(state, leadership, peer, progress);
}

/** Whether a read still waits for a round that went only to others, one of which may be silent. */
function lacksRound({ reads }: Leadership, { sentRound }: Progress): boolean {
  return reads.hasPending && sentRound < reads.round;
}
