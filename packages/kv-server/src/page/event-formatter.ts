import type { Configuration, NodeEvent } from '@seaworthy/core';

/** Turns Raft events into sentences, for the page and for `up`. */
export class EventFormatter {
  readonly #leading = new Set<string>();

  /** Null for an event that is not worth showing. */
  format(node: string, event: NodeEvent): string | null {
    switch (event.type) {
      case 'started':
        this.#leading.delete(node);
        return event.last > 0 ? `started, with a log up to ${event.last}` : 'started without data';
      case 'role':
        return this.#formatRole(node, event);
      case 'voted':
        return event.candidate === node ? null : `votes for ${event.candidate} in term ${event.term}`;
      case 'truncated':
        return `removes the uncommitted entries ${event.from} to ${event.through}`;
      case 'snapshot-taken':
        return `has taken a snapshot up to ${event.index}`;
      case 'snapshot-postponed':
        return `could not take a snapshot up to ${event.index}, will retry: ${event.error.message}`;
      case 'snapshot-sent':
        return event.ok ? null : `could not send a snapshot to ${event.to}, will retry`;
      case 'snapshot-installed':
        return `received a snapshot up to ${event.index} from ${event.from}`;
      case 'configuration':
        // Report only the leader's event, because followers report the same configuration a moment later.
        return this.#leading.has(node) ? formatMembers(event.configuration) : null;
      case 'removed':
        return 'is not a member any more';
      case 'transfer-started':
        return `transfers leadership to ${event.to}`;
      case 'failed':
        return 'failed';
      case 'transfer-ended':
      case 'progress':
      case 'ignored':
      case 'warning':
      case 'stopped':
        return null;
    }
  }

  #formatRole(node: string, { role, term, leader }: Extract<NodeEvent, { type: 'role' }>): string | null {
    const hasLed = this.#leading.delete(node);
    switch (role) {
      case 'pre-candidate':
        return 'has no leader and asks for pre-votes';
      case 'candidate':
        return `starts an election in term ${term}`;
      case 'leader':
        this.#leading.add(node);
        return `is the leader of term ${term}`;
      case 'follower':
        if (leader !== null) return `follows ${leader} in term ${term}`;
        return hasLed ? 'is not the leader any more' : null;
    }
  }
}

function formatMembers({ voters, learners, outgoing }: Configuration): string {
  if (outgoing.length > 0)
    return `changes the members from ${outgoing.join(', ')} to ${[...voters, ...learners].join(', ')}`;
  const learning = learners.length === 0 ? '' : `, and without a vote ${learners.join(', ')}`;
  return `says that the members are ${voters.join(', ')}${learning}`;
}
