import { awaitCommit } from './heartbeats.ts';
import { takeCommands } from './leader.ts';
import type { Leadership } from './leadership.ts';
import type { ProposeAccepted, ProposeRefused, ProposeRequest, ReadResponse } from './message.ts';
import type { RaftState } from './state.ts';
import type { NodeId } from './types.ts';

/**
 * Forwards commands to the leader, at most once: no node ever forwards them again. The commands are answered only when
 * this node has applied them, so nothing is forwarded while this node's backlog of entries to apply is too large.
 */
export function forwardProposal(state: RaftState, commands: readonly Uint8Array[]): void {
  const { leader, config, term } = state;
  if (leader === null || leader === state.id || !config.forward) {
    state.out.push({ type: 'refused', reason: 'not_leader', leader });
    return;
  }
  if (state.overloaded) {
    state.out.push({ type: 'refused', reason: 'busy', leader });
    return;
  }
  const name = state.requests.addProposal();
  state.out.send(leader, { type: 'propose-request', term, ...name, commands });
  state.out.push({ type: 'forwarded', id: name.id });
}

/** Asks the leader for the index that this node must have applied before it serves a read. */
export function forwardRead(state: RaftState, id: number): void {
  const { leader, term } = state;
  if (leader === null || leader === state.id) {
    state.out.push({ type: 'reads-refused', id, leader });
    return;
  }
  state.out.send(leader, { type: 'read-request', term, ...state.requests.addRead(id) });
}

/**
 * Appends commands that a follower has forwarded. Ignores the request if it, or a later request from the same follower,
 * was already received.
 */
export function handleProposeRequest(
  state: RaftState,
  leadership: Leadership,
  from: NodeId,
  { incarnation, id, commands }: ProposeRequest,
): void {
  const sender = `${from} ${incarnation}`;
  if ((leadership.forwarded.get(sender) ?? 0) >= id) {
    state.ignore(from, 'repeated');
    return;
  }
  leadership.forwarded.set(sender, id);
  const first = takeCommands(state, leadership, commands);
  const { term } = state;
  if (first === null) {
    state.out.send(from, { type: 'propose-refused', term, incarnation, id });
    return;
  }
  awaitCommit(state, leadership, from, first + commands.length - 1);
  state.out.send(from, { type: 'propose-accepted', term, incarnation, id, first });
}

export function handleReadResponse(state: RaftState, response: ReadResponse): void {
  const id = state.requests.takeRead(response);
  if (id !== undefined) state.out.push({ type: 'read-ready', id, index: response.index });
}

export function handleProposeAnswer(state: RaftState, answer: ProposeAccepted | ProposeRefused): void {
  if (!state.requests.takeProposal(answer)) return;
  const outcome =
    answer.type === 'propose-refused'
      ? ({ type: 'refused' } as const)
      : ({ type: 'appended', first: answer.first, term: answer.term } as const);
  state.out.push({ type: 'forward-ended', id: answer.id, outcome });
}

/**
 * Repeats reads whose answers are late. Abandons requests that have waited for an election timeout, or for longer if
 * recent answers were late.
 */
export function tickRequests(state: RaftState): void {
  const { config, leader, term } = state;
  const { repeat, lostRead, lostProposals } = state.requests.tick(
    2 * config.heartbeatTicks,
    config.electionTicks,
  );
  if (leader !== null)
    for (const name of repeat) state.out.send(leader, { type: 'read-request', term, ...name });
  if (lostRead !== null) state.out.push({ type: 'reads-refused', id: lostRead, leader });
  for (const id of lostProposals) state.out.push({ type: 'forward-ended', id, outcome: { type: 'unknown' } });
}
