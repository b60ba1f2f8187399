import type { InvariantViolation } from '../../../runner/verdict/results.ts';
import type { NodeLog, RaftEvent } from './node-log.ts';

interface State {
  readonly role: string;
  readonly term: number;
}

/**
 * The allowed role transitions, and their effect on the term (Raft figure 4, with pre-votes). `same` means that the
 * term stays the same, `next` that it increases, and `any` that it may do either.
 */
const TRANSITIONS: Readonly<Record<string, Readonly<Record<string, 'same' | 'next' | 'any'>>>> = {
  follower: { follower: 'any', 'pre-candidate': 'same', candidate: 'next' },
  'pre-candidate': { follower: 'any', 'pre-candidate': 'same', candidate: 'next' },
  candidate: { follower: 'any', 'pre-candidate': 'same', candidate: 'next', leader: 'same' },
  leader: { follower: 'any' },
};

/** Checks that every logged event is a legal Raft transition from the node's previous state. */
export function checkTransitions({ node, events }: NodeLog): InvariantViolation[] {
  const violations: InvariantViolation[] = [];
  let state: State | null = null;
  const votes = new Map<number, string>();
  for (const event of events) {
    const wrong = state === null ? null : whyImpossible(state, event, votes);
    if (wrong !== null)
      violations.push({ invariant: 'only steps of Raft', sentence: `${node}, ${wrong}`, nodes: [node] });
    if (event.type === 'started') state = { role: 'follower', term: event.term };
    if (event.type === 'role') state = { role: event.role, term: event.term };
    if (event.type === 'voted') votes.set(event.term, event.candidate);
  }
  return violations;
}

function whyImpossible(
  { role, term }: State,
  event: RaftEvent,
  votes: ReadonlyMap<number, string>,
): string | null {
  const before = `while ${role} in term ${term}`;
  if (event.type === 'truncated' && role === 'leader') return `${before}, removed entries of its own log`;
  if (event.type === 'snapshot-installed' && role === 'leader')
    return `${before}, replaced its log with a snapshot`;
  // A decreasing term is reported by the durability check.
  if (event.type !== 'role' || event.term < term) return null;
  const allowed = TRANSITIONS[role]?.[event.role];
  const change = event.term === term ? 'same' : 'next';
  if (allowed === undefined || (allowed !== 'any' && allowed !== change))
    return `${before}, became ${event.role} in term ${event.term}`;
  if (event.role === 'leader' && votes.get(event.term) !== event.leader)
    return `${before}, became leader before its vote for itself was durable`;
  return null;
}
