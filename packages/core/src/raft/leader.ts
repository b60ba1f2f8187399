import { compactAsLeader } from './compaction.ts';
import { byteLengthOf, commandBytes } from './bytes.ts';
import { isVoter } from './configuration.ts';
import { announceEarlyCommits, durableOn } from './early-commit.ts';
import { becomeFollower } from './follower.ts';
import {
  broadcastHeartbeat,
  sendAwaitedCommit,
  sendDueHeartbeats,
  ticksUntilHeartbeat,
} from './heartbeats.ts';
import { invariant } from './invariant.ts';
import { Leadership } from './leadership.ts';
import { Lease } from './lease.ts';
import { continueChange, syncMembers, tickMembers } from './membership.ts';
import type { AppendAccepted, AppendRejected, HeartbeatResponse } from './message.ts';
import { Progress, type Distance } from './progress.ts';
import { isQuorum, reachedByQuorum } from './quorum.ts';
import { confirmRounds, registerEarlyReads } from './read-index.ts';
import { append, probe, replicate } from './replication.ts';
import type { RaftState } from './state.ts';
import { continueTransfer, handOver, tickTransfer } from './transfer.ts';
import type { LogIndex, NodeId } from './types.ts';

/** The memory that committed entries may take beyond `maxLogMemoryBytes` while they wait for the leader's disk. */
const MAX_UNWRITTEN_BYTES = 8 * 1_048_576;

const NOTHING = new Uint8Array(0);

/**
 * Becomes the leader of the current term, appends a no-op entry of that term, and notifies all peers (Raft §5.2, §8).
 */
export function becomeLeader(state: RaftState): void {
  invariant(state.current.role === 'candidate', `a ${state.current.role} cannot become leader`);
  const { leaseMs } = state.config;
  const leadership = new Leadership(leaseMs === null ? null : new Lease(leaseMs));
  for (const peer of state.peers) leadership.progress.set(peer, new Progress(state.log.last.index + 1));
  // A first answer can take as long as the votes did. If that time counted as silence, a leader whose round trips are longer
  // than the election timeout would step down before it heard from anyone.
  const voteTicks = state.timer.elapsed;
  for (const progress of leadership.progress.values()) progress.silentTicks -= voteTicks;
  state.patience.won(voteTicks);
  leadership.uncommittedBytes = commandBytes(state.uncommitted);
  state.setRole(leadership, state.id);
  append(state, leadership, 'noop', [NOTHING]);
  syncMembers(state, leadership);
}

/** Appends a client's commands to the log, or refuses all of them. */
export function propose(state: RaftState, leadership: Leadership, commands: readonly Uint8Array[]): void {
  const first = takeCommands(state, leadership, commands);
  if (first === null) state.out.push({ type: 'refused', reason: 'busy', leader: state.id });
  else state.out.push({ type: 'proposed', first, term: state.term });
}

/**
 * Appends commands and returns the index of the first command. Returns null if the backlog is too large, or if a
 * leadership transfer is in progress.
 */
export function takeCommands(
  state: RaftState,
  leadership: Leadership,
  commands: readonly Uint8Array[],
): LogIndex | null {
  const bytes = byteLengthOf(commands);
  const full =
    leadership.uncommittedBytes > 0 && leadership.uncommittedBytes + bytes > state.config.maxUncommittedBytes;
  if (full || isDiskBehind(state, leadership) || state.overloaded || leadership.transfer !== null)
    return null;
  leadership.uncommittedBytes += bytes;
  return append(state, leadership, 'command', commands);
}

/**
 * Whether the leader's disk has fallen too far behind. The followers can commit entries without the leader's disk, and
 * those entries stay in the leader's memory until its disk has stored them.
 */
function isDiskBehind(
  { log, durability, commit, config }: RaftState,
  { uncommittedBytes }: Leadership,
): boolean {
  return (
    durability.index < commit && log.bytes - uncommittedBytes > config.maxLogMemoryBytes + MAX_UNWRITTEN_BYTES
  );
}

export function handleAppendAccepted(
  state: RaftState,
  leadership: Leadership,
  peer: NodeId,
  progress: Progress,
  { match, round }: AppendAccepted,
): void {
  if (match > state.log.last.index) {
    state.ignore(peer, 'beyond_log');
    return;
  }
  noteAnswer(state, leadership, progress, round);
  const news = progress.acknowledge(match);
  if (progress.state === 'probe' && match + 1 >= progress.next) progress.becomeReplicate();
  if (progress.state === 'snapshot' && match >= state.log.base.index) progress.becomeReplicate();
  if (news) advanceCommit(state, leadership);
  if (state.current !== leadership) return;
  // The entry that this follower's clients wait for may have been committed before the follower held it.
  sendAwaitedCommit(state, leadership, peer, progress);
  replicate(state, leadership, peer, progress);
  const catchUp = leadership.catchUps.get(peer);
  if (catchUp !== undefined) {
    catchUp.reached(match, state.log.last.index, state.commit);
    continueChange(state, leadership);
  }
  announceEarlyCommits(state, leadership);
  continueTransfer(state, leadership, peer, progress);
}

export function handleAppendRejected(
  state: RaftState,
  leadership: Leadership,
  peer: NodeId,
  progress: Progress,
  response: AppendRejected,
): void {
  noteAnswer(state, leadership, progress, response.round);
  const stale =
    progress.state === 'probe'
      ? response.previous !== progress.next - 1
      : response.previous <= progress.match;
  if (stale || progress.state === 'snapshot') return;
  // The two logs cannot agree beyond this point (Raft §5.3, last paragraph).
  const { hint } = response;
  const compacted = hint.index < state.log.base.index;
  const agree = compacted ? hint.index : state.log.lastIndexOfTermAtMost(hint.index, hint.term).index;
  progress.becomeProbe(Math.min(response.previous, agree + 1));
  replicate(state, leadership, peer, progress);
  if (!progress.probing && progress.state === 'probe') probe(state, leadership, peer, progress);
}

export function handleHeartbeatResponse(
  state: RaftState,
  leadership: Leadership,
  peer: NodeId,
  progress: Progress,
  response: HeartbeatResponse,
): void {
  noteAnswer(state, leadership, progress, response.round);
  progress.probing = false;
  if (progress.match >= state.log.last.index && progress.state === 'replicate') return;
  replicate(state, leadership, peer, progress);
  const waiting =
    progress.state === 'probe'
      ? !progress.probing
      : progress.isStalledSince(leadership.ticks - state.config.heartbeatTicks);
  if (waiting && progress.state !== 'snapshot') probe(state, leadership, peer, progress);
}

function noteAnswer(state: RaftState, leadership: Leadership, progress: Progress, round: number): void {
  progress.heard = true;
  progress.silentTicks = 0;
  if (round <= progress.round) return;
  progress.round = round;
  confirmRounds(state, leadership);
}

/** Call when more of the leader's own log has become durable. */
export function handlePersisted(state: RaftState, leadership: Leadership): void {
  advanceCommit(state, leadership);
  if (state.current === leadership) announceEarlyCommits(state, leadership);
}

/**
 * Commits the entries that a majority has made durable, provided that the last of them is of the current term. Entries
 * of earlier terms commit only together with an entry of the current term (Raft §5.4.2, figure 8).
 */
function advanceCommit(state: RaftState, leadership: Leadership): void {
  const reached = reachedByQuorum(state.configuration, (voter) => durableOn(state, leadership, voter));
  if (reached <= state.commit || state.log.termAt(reached) !== state.term) return;
  leadership.uncommittedBytes -= commandBytes(state.commitTo(reached));
  for (const [peer, progress] of leadership.progress) sendAwaitedCommit(state, leadership, peer, progress);
  registerEarlyReads(state, leadership);
  continueChange(state, leadership);
  if (hasLeft(state)) leave(state, leadership);
}

/**
 * Whether the removal of this leader from the voters has committed. Until then, it continues to lead without counting
 * itself in the quorum (thesis §4.2.2).
 */
function hasLeft({ configuration: current, configurationIndex, commit, id }: RaftState): boolean {
  return configurationIndex <= commit && !isVoter(current, id);
}

function leave(state: RaftState, leadership: Leadership): void {
  broadcastHeartbeat(state, leadership);
  if (state.config.removedLeader === 'hand-over') handOver(state, leadership);
  becomeFollower(state, state.term, null);
}

/** Stops leading at once, and asks a successor to campaign. */
export function stepDown(state: RaftState, leadership: Leadership): void {
  handOver(state, leadership);
  becomeFollower(state, state.term, null);
}

export function tickLeader(
  state: RaftState,
  leadership: Leadership,
  excused?: readonly NodeId[],
  distances?: ReadonlyMap<NodeId, Distance>,
): void {
  leadership.ticks++;
  for (const [peer, progress] of leadership.progress) {
    if (excused?.includes(peer) !== true) progress.silentTicks++;
    progress.distance = distances?.get(peer) ?? null;
  }
  tickTransfer(state, leadership);
  tickMembers(state, leadership);
  if (!hearsQuorum(state, leadership)) {
    becomeFollower(state, state.term, null);
    return;
  }
  continueChange(state, leadership);
  if (ticksUntilHeartbeat(state, leadership) > 0) return;
  if (leadership.retainsLog) compactAsLeader(state, leadership);
  sendDueHeartbeats(state, leadership);
}

/** Whether a majority answered within an election timeout (thesis §6.2, "leaders"). */
function hearsQuorum(state: RaftState, leadership: Leadership): boolean {
  return isQuorum(
    state.configuration,
    (voter) =>
      voter === state.id ||
      (leadership.progress.get(voter)?.silentTicks ?? Infinity) < state.config.electionTicks,
  );
}
