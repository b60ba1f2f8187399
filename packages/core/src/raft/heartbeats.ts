import type { Leadership } from './leadership.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './state.ts';
import { logIndex, type LogIndex, type NodeId } from './types.ts';

/** The commit index for a follower, which never exceeds the entries that the follower is known to hold. */
function commitFor(state: RaftState, progress: Progress): LogIndex {
  // Once the entry at `match` is compacted, the leader cannot check that the peer still has that entry and is not
  // running on an old copy of its disk. So no commit index is sent.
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

/**
 * If a follower's clients are waiting for a commit, tells the follower as soon as it holds the entry, instead of
 * waiting for the next heartbeat.
 */
export function sendAwaitedCommit(
  state: RaftState,
  leadership: Leadership,
  peer: NodeId,
  progress: Progress,
): void {
  const known = Math.max(progress.sentCommit, progress.announced);
  if (Math.min(progress.awaitedThrough, commitFor(state, progress)) > known)
    sendHeartbeat(state, leadership, peer, progress);
}

/** Records that a follower's clients wait for the entry at `index` to commit. */
export function awaitCommit(state: RaftState, leadership: Leadership, peer: NodeId, index: number): void {
  const progress = leadership.progress.get(peer);
  if (progress === undefined) return;
  progress.awaitedThrough = Math.max(progress.awaitedThrough, index);
  sendAwaitedCommit(state, leadership, peer, progress);
}

/**
 * The number of ticks until some follower has gone a whole interval without a heartbeat, or an append that serves as a
 * heartbeat.
 */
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

/**
 * Sends the heartbeats that are due. Followers that have received nothing since the last call get their heartbeats
 * early, so that an idle leader wakes only once for all followers.
 */
export function sendDueHeartbeats(state: RaftState, leadership: Leadership): void {
  if (leadership.lease !== null) return broadcastHeartbeat(state, leadership);
  const dueThrough = Math.max(leadership.intervalStart, leadership.ticks - state.config.heartbeatTicks);
  leadership.intervalStart = leadership.ticks;
  // A heartbeat can be timed only if it has a new round. A pending read has just opened one.
  if (isTiming(leadership) && !leadership.reads.hasPending) leadership.reads.open();
  for (const [peer, progress] of leadership.progress)
    if (progress.heartbeatAt <= dueThrough || lacksRound(leadership, progress))
      sendHeartbeat(state, leadership, peer, progress);
}

function isTiming({ progress }: Leadership): boolean {
  return progress.values().some(({ distance }) => distance !== null);
}

/**
 * Sends the newest read round to the majority that answered the previous round first, and to followers that do not know
 * the latest commit index.
 */
export function sendRoundToQuickest(state: RaftState, leadership: Leadership): void {
  for (const [peer, progress] of leadership.progress)
    if (leadership.quickest.includes(peer) || commitFor(state, progress) > progress.sentCommit)
      sendHeartbeat(state, leadership, peer, progress);
}

/**
 * Whether a read is still waiting for a round that this follower was not sent. One of the followers that did get the
 * round may be silent.
 */
function lacksRound({ reads }: Leadership, { sentRound }: Progress): boolean {
  return reads.hasPending && sentRound < reads.round;
}
