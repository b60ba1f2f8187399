import type { SendEffect } from '../../raft/effect.ts';
import type { CommitModel } from './commit-model.ts';
import type { LogModel } from './log-model.ts';
import { allow, decides, received, type Step } from './step.ts';

/** Checks that each message of a step is allowed, and that it is not sent too early (Raft figure 2). */
export function mayTell(step: Step, log: LogModel, commits: CommitModel): void {
  for (const effect of step.effects) {
    if (effect.type !== 'send') continue;
    allow(isTrue(step, effect, log, commits), step, () => {
      const { entries, ...told } = { entries: [], ...effect.message };
      return `tells ${effect.to}, after write ${effect.after}: ${JSON.stringify(told)} with ${entries.length} entries`;
    });
  }
}

function isTrue(
  step: Step,
  { to, message, after }: SendEffect,
  log: LogModel,
  commits: CommitModel,
): boolean {
  const { before, after: now } = step;
  const leads = (before.role === 'leader' || now.role === 'leader') && message.term === now.term;
  switch (message.type) {
    case 'pre-vote-request':
      return message.term === now.term + 1 || now.role === 'candidate';
    case 'vote-request':
      // The candidate's log and its vote for itself must be durable before any voter can grant the request.
      return (
        now.role === 'candidate' &&
        message.term === now.term &&
        log.holds(message.last) &&
        message.last.index === log.last.index &&
        log.remembersVote(after) &&
        log.outlives(message.last.index, after)
      );
    case 'vote-response':
      if (!message.granted) return true;
      return now.votedFor === to && message.term === now.term && log.remembersVote(after);
    case 'append-request':
      return (
        leads &&
        message.commit <= now.commit &&
        [message.previous, ...message.entries].every((position) => log.holds(position))
      );
    case 'heartbeat-request':
      return leads && message.commit <= Math.min(now.commit, commits.heldBy(to));
    case 'early-commit':
      // The receiver's copy must be all that a quorum of a committed configuration still lacks.
      return (
        leads &&
        log.termAt(message.index) === now.term &&
        now.configurationIndex <= now.commit &&
        decides(
          now.configuration,
          (voter) =>
            voter === to || (voter === now.id ? log.durable : commits.heldBy(voter)) >= message.index,
        )
      );
    case 'append-accepted': {
      const request = received(step, 'append-request');
      const verified = request === null ? 0 : request.previous.index + request.entries.length;
      return message.match <= Math.max(verified, now.commit) && log.outlives(message.match, after);
    }
    case 'timeout-now':
    case 'read-response':
    case 'propose-accepted':
      return leads;
    default:
      return true;
  }
}
