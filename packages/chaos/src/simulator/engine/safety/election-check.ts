import { decides } from '@seaworthy/core/internal/testing';

import type { Observation } from '../plan.ts';
import { assertSafety, staysLeader, type ObservedNode } from './observed-node.ts';

interface Leader {
  readonly id: string;
  readonly incarnation: number;
}

/** A vote that a node has made durable, and so must remember across restarts. */
interface Vote {
  readonly term: number;
  readonly candidate: string;
}

/** Checks votes and elections (Raft §5.2). */
export class ElectionCheck {
  readonly #leaders = new Map<number, Leader>();
  readonly #votes = new Map<string, Vote>();

  check(node: Observation, last: ObservedNode | null): void {
    if (last === null) this.#remembersVote(node);
    else votesOnce(last.observation, node);
    if (node.role !== 'leader' || staysLeader(last, node)) return;
    this.#electionSafety(node);
    this.#electedByQuorum(node, last);
  }

  /** Called when a vote has become durable. No node may vote twice in one term, even across restarts. */
  voted(id: string, term: number, candidate: string): void {
    const before = this.#votes.get(id);
    assertSafety(
      before === undefined || term > before.term || (term === before.term && candidate === before.candidate),
      'vote-once',
      () =>
        `${id} voted for ${before?.candidate ?? ''} in term ${before?.term ?? 0}, then for ${candidate} in term ${term}`,
    );
    this.#votes.set(id, { term, candidate });
  }

  /** Forgets a node's vote, because the node now runs on an older disk that does not hold the vote. */
  forget(id: string): void {
    this.#votes.delete(id);
  }

  /**
   * A restarted node remembers its durable term and vote. A term or vote that was not yet durable was never
   * sent, and may be lost.
   */
  #remembersVote({ id, term, votedFor }: Observation): void {
    const vote = this.#votes.get(id);
    if (vote === undefined) return;
    assertSafety(
      term >= vote.term,
      'monotonic-term',
      () => `${id} voted in term ${vote.term} and came back in term ${term}`,
    );
    assertSafety(
      term > vote.term || votedFor === vote.candidate,
      'vote-once',
      () =>
        `${id} voted for ${vote.candidate} in term ${term} and came back with a vote for ${votedFor ?? 'nobody'}`,
    );
  }

  /**
   * Checks that a term has at most one leader, and that this leader does not lead the same term again after a restart.
   * Its vote for itself was durable before it began to lead, so after a restart it can campaign only in a later term.
   */
  #electionSafety({ id, incarnation, term }: Observation): void {
    const leader = this.#leaders.get(term);
    assertSafety(
      leader === undefined || leader.id === id,
      'election-safety',
      () => `${leader?.id ?? ''} and ${id} lead term ${term}`,
    );
    assertSafety(
      leader === undefined || leader.incarnation === incarnation,
      'election-safety',
      () => `${id} leads term ${term} once more after a restart`,
    );
    this.#leaders.set(term, { id, incarnation });
  }

  /**
   * Checks that a new leader has durable votes from a majority, possibly including its own vote. In a joint
   * configuration it needs both majorities. A node that has since voted in a later term is assumed to have voted for
   * this leader.
   */
  #electedByQuorum({ id, term, configuration }: Observation, last: ObservedNode | null): void {
    const mayHaveVoted = (voter: string): boolean => {
      const vote = this.#votes.get(voter);
      if (vote === undefined || vote.term < term) return false;
      return vote.term > term || vote.candidate === id;
    };
    // The configuration may have changed since the last vote was counted, but at most once.
    const elected = [configuration, last?.observation.configuration ?? configuration].some((deciders) =>
      decides(deciders, mayHaveVoted),
    );
    assertSafety(
      elected,
      'elected-by-quorum',
      () => `${id} leads term ${term}, in which no majority had made a vote for it durable`,
    );
  }
}

function votesOnce(before: Observation, { id, term, votedFor }: Observation): void {
  const revoted = term === before.term && before.votedFor !== null && votedFor !== before.votedFor;
  assertSafety(
    !revoted,
    'vote-once',
    () => `${id} voted for ${before.votedFor ?? ''} and then for ${votedFor ?? 'nobody'} in term ${term}`,
  );
}
