import { isVoter } from './configuration.ts';
import { announceEarlyCommits } from './early-commit.ts';
import { awaitCommit, broadcastHeartbeat, sendRoundToQuickest } from './heartbeats.ts';
import type { Leadership } from './leadership.ts';
import type { ReadRequest } from './message.ts';
import type { Reader } from './reads.ts';
import { isQuorum, reachedByQuorum } from './quorum.ts';
import type { RaftState } from './state.ts';
import type { LogIndex, NodeId } from './types.ts';

/** Registers a linearizable read (thesis §6.4). */
export function read(state: RaftState, leadership: Leadership, id: number, nowMs: number | undefined): void {
  const reader: Reader = { type: 'local', id };
  if (!state.knowsCommit) leadership.reads.addEarly(reader);
  else if (nowMs !== undefined && leadership.lease?.holds(nowMs) === true && leadership.transfer === null)
    answer(state, reader, readIndex(state, leadership));
  else registerReads(state, leadership, [reader]);
}

/**
 * Registers a read for a follower's client. The request is of the current term, and was sent after the read began. It
 * therefore confirms this leader for that read, just as the follower's answer to a round of heartbeats would. If the
 * leader and the follower together are a quorum, no round is needed.
 */
export function handleReadRequest(
  state: RaftState,
  leadership: Leadership,
  follower: NodeId,
  { incarnation, id }: ReadRequest,
): void {
  const reader: Reader = { type: 'follower', follower, name: { incarnation, id } };
  if (!state.knowsCommit) return leadership.reads.addEarly(reader);
  if (isQuorum(state.configuration, (voter) => voter === state.id || voter === follower))
    answer(state, reader, readIndex(state, leadership));
  else registerReads(state, leadership, [reader]);
  awaitCommit(state, leadership, follower, readIndex(state, leadership));
  announceEarlyCommits(state, leadership);
}

/** Registers the reads that arrived before the leader had committed an entry of its own term, once it has done so. */
export function registerEarlyReads(state: RaftState, leadership: Leadership): void {
  if (leadership.reads.hasEarly && state.knowsCommit)
    registerReads(state, leadership, leadership.reads.takeEarly());
}

/**
 * The index that a read must see: the highest that any node may have committed in this term. A follower that commits
 * early can be ahead of the leader.
 */
function readIndex({ commit }: RaftState, { announced }: Leadership): LogIndex {
  return announced > commit ? announced : commit;
}

/**
 * For a single read, the leader asks only a majority of the voters for confirmation. If the read is still waiting at
 * the next read or tick, the other followers are asked too.
 */
function registerReads(state: RaftState, leadership: Leadership, readers: readonly Reader[]): void {
  const { reads, quickest, lease } = leadership;
  const asksAll =
    reads.hasPending ||
    lease !== null ||
    !isQuorum(state.configuration, (voter) => voter === state.id || quickest.includes(voter));
  for (const reader of readers) reads.register(reader, readIndex(state, leadership));
  if (asksAll) broadcastHeartbeat(state, leadership);
  else sendRoundToQuickest(state, leadership);
  confirmRounds(state, leadership);
}

/** Answers the reads that a majority has confirmed so far. */
export function confirmRounds(state: RaftState, leadership: Leadership): void {
  const confirmed = reachedByQuorum(state.configuration, (voter) =>
    voter === state.id ? leadership.reads.round : (leadership.progress.get(voter)?.round ?? 0),
  );
  leadership.lease?.confirm(confirmed);
  const settled = leadership.reads.confirm(confirmed);
  if (settled.length === 0) return;
  leadership.quickest = state.peers.filter(
    (peer) => isVoter(state.configuration, peer) && (leadership.progress.get(peer)?.round ?? 0) >= confirmed,
  );
  for (const { reader, index } of settled) answer(state, reader, index);
}

function answer(state: RaftState, reader: Reader, index: LogIndex): void {
  if (reader.type === 'local') state.out.push({ type: 'read-ready', id: reader.id, index });
  else state.out.send(reader.follower, { type: 'read-response', term: state.term, ...reader.name, index });
}
