import type { Input } from '../../raft/input.ts';
import type { NodeId } from '../../raft/types.ts';
import type { LogModel } from './log-model.ts';
import { allow, decides, isUpToDate, received, type Step } from './step.ts';

/**
 * Checks terms, votes and roles: who may campaign, who may receive a vote, and who has won (Raft §5.2, thesis §9.6).
 */
export class ElectionModel {
  readonly #preVotes = new Set<NodeId>();
  readonly #votes = new Set<NodeId>();
  /** The write that makes the node's vote for itself durable. */
  #ownVote = 0;

  /** Checks a step. Call it before the log model sees the step, because a vote is based on the log as it was before. */
  look(step: Step, log: LogModel): void {
    const { before, after } = step;
    this.#count(step);
    if (after.term !== before.term) this.#entersTerm(step, log);
    else if (after.votedFor !== before.votedFor) votes(step, log, before.votedFor === null);
    if (after.role !== before.role && after.term === before.term) this.#changesRole(step);
    if (asksForPreVotes(step)) this.#begin(this.#preVotes, after.id);
    if (after.role !== 'candidate' || after.term === before.term) return;
    this.#votes.clear();
    this.#ownVote = step.effects.find((effect) => effect.type === 'persist')?.sequence ?? Infinity;
  }

  #count(step: Step): void {
    const { input, before } = step;
    if (input.type === 'persisted' && input.sequence >= this.#ownVote) this.#votes.add(before.id);
    if (input.type !== 'receive') return;
    const preVote = received(step, 'pre-vote-response');
    if (preVote?.granted === true && preVote.term === before.term + 1) this.#preVotes.add(input.from);
    const vote = received(step, 'vote-response');
    if (vote?.granted === true && vote.term === before.term) this.#votes.add(input.from);
  }

  #begin(votes: Set<NodeId>, own: NodeId): void {
    votes.clear();
    votes.add(own);
  }

  /** A node enters a term either by campaigning in the next term or by learning of a later term. */
  #entersTerm(step: Step, log: LogModel): void {
    const { before, after, input } = step;
    if (after.role === 'candidate') {
      const from = Math.max(before.term, received(step, 'timeout-now')?.term ?? 0);
      allow(
        after.term === from + 1 && after.votedFor === after.id && this.#mayStand(step, log),
        step,
        () => `stands for election in term ${after.term}, with a vote for ${after.votedFor ?? 'nobody'}`,
      );
      return;
    }
    const told = termToldBy(input);
    allow(
      after.role === 'follower' && after.term === told && after.term > before.term,
      step,
      () => `is a ${after.role} of term ${after.term}, and was told of ${told ?? 'none'}`,
    );
    if (after.votedFor !== null) votes(step, log, true);
  }

  #mayStand(step: Step, log: LogModel): boolean {
    const { input, before, after } = step;
    const isMember = [...after.configuration.voters, ...after.configuration.outgoing].includes(after.id);
    // A node that an uncommitted change removes may still campaign, because it may be the only node that has the change
    // (thesis §4.2.2).
    if (before.lost !== null || (!isMember && after.configurationIndex <= after.commit)) return false;
    if (input.type === 'campaign') return true;
    if (input.type === 'tick') return decides(before.configuration, (voter) => voter === before.id);
    const handOver = received(step, 'timeout-now');
    if (handOver !== null) return log.holds(handOver.last) && log.durable >= handOver.last.index;
    if (received(step, 'pre-vote-response') === null || before.role !== 'pre-candidate') return false;
    return decides(before.configuration, (voter) => this.#preVotes.has(voter));
  }

  /** Checks a change of role within one term. */
  #changesRole(step: Step): void {
    const { before, after, input } = step;
    allow(this.#isRoleChange(step), step, () => `becomes ${after.role} of the same term`);
    if (after.role !== 'leader') return;
    allow(
      decides(before.configuration, (voter) => this.#votes.has(voter)),
      step,
      () => `leads with the votes of ${[...this.#votes].join(', ') || 'nobody'} (${input.type})`,
    );
  }

  #isRoleChange({ before, after, input }: Step): boolean {
    switch (after.role) {
      case 'candidate':
        return false;
      case 'leader':
        return before.role === 'candidate';
      case 'pre-candidate':
        return input.type === 'tick' && before.role !== 'leader';
      case 'follower':
        if (before.role !== 'leader') return input.type === 'receive' || input.type === 'snapshot-offered';
        // A leader steps down by itself if it loses contact with a majority, transfers leadership, or has been removed
        // (thesis §4.2.2, §6.2).
        if (input.type === 'tick' || input.type === 'step-down') return true;
        return !after.configuration.voters.includes(after.id) && after.configurationIndex <= after.commit;
    }
  }
}

/**
 * A node may vote once per term, and only for a candidate that has every entry that may be committed (Raft §5.2,
 * §5.4.1).
 */
function votes(step: Step, log: LogModel, isFree: boolean): void {
  const { after, input } = step;
  const request = received(step, 'vote-request');
  const isFor = input.type === 'receive' && after.votedFor === input.from;
  allow(
    isFree && isFor && request?.term === after.term && isUpToDate(request.last, log.last),
    step,
    () =>
      `votes for ${after.votedFor ?? 'nobody'} in term ${after.term}, with a log that ends with ${log.last.term}/${log.last.index}`,
  );
}

/** Whether a new round of pre-votes begins. A request that is repeated to one rival belongs to the current round. */
function asksForPreVotes({ input, effects }: Step): boolean {
  return (
    input.type === 'tick' &&
    effects.some((effect) => effect.type === 'send' && effect.message.type === 'pre-vote-request')
  );
}

/** The term that an input obliges the receiver to adopt, or null if the input does not affect the receiver's term. */
function termToldBy(input: Input): number | null {
  if (input.type === 'snapshot-offered') return input.term;
  if (input.type !== 'receive') return null;
  const { message } = input;
  switch (message.type) {
    case 'pre-vote-request':
    case 'entries-request':
    case 'entries-response':
    case 'read-request':
    case 'propose-request':
    case 'commit-request':
      return null;
    case 'pre-vote-response':
      return message.granted ? null : message.term;
    default:
      return message.term;
  }
}
