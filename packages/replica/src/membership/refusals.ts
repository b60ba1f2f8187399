import type { NodeId, RaftError } from '@seaworthy/core';

import { MembershipError } from './errors.ts';

/** Throws if removing `id` would leave no responsive majority among the remaining voters. */
export function assertDispensable(
  id: NodeId,
  voters: readonly NodeId[],
  unresponsive: readonly NodeId[],
): void {
  const left = voters.filter((voter) => voter !== id);
  const silent = left.filter((voter) => unresponsive.includes(voter));
  if (voters.includes(id) && silent.length > 0 && 2 * silent.length >= left.length)
    throw new MembershipError(
      'quorum_at_risk',
      `without ${id}, a majority of ${left.join(', ')} must be running, but ${silent.join(', ')} ` +
        `${silent.length > 1 ? 'do' : 'does'} not respond. Restart or remove ${silent.length > 1 ? 'them' : 'it'} first`,
    );
}

/** Maps a Raft error from a membership change to the error that operators see. */
export function refusalFor(error: RaftError): MembershipError {
  switch (error.code) {
    case 'busy':
      return new MembershipError(
        'change_in_progress',
        `another membership change is in progress: ${error.message}`,
      );
    case 'quorum_at_risk':
      return new MembershipError(
        'quorum_at_risk',
        `the remaining members would have no majority: ${error.message}. Restart or remove these first`,
      );
    case 'invalid_argument':
      return new MembershipError('invalid_request', error.message);
    case 'not_leader':
    case 'outcome_unknown':
    case 'stopped':
    case 'superseded':
    case 'corrupt_state':
      return new MembershipError(
        'outcome_unknown',
        `the leader changed meanwhile; check the list of members: ${error.message}`,
      );
  }
}

/** The rejection message for a peer whose release does not support the cluster's level. */
export function releaseTooOld(peer: string): string {
  return `the cluster uses what the release of ${peer} does not know; start ${peer} with a newer release`;
}
