/**
 * Why a membership change, or a node's attempt to join, was refused.
 *
 * - `member_not_found`: no member has this id or name.
 * - `quorum_at_risk`: too few of the remaining voters respond.
 * - `change_in_progress`: another change has not finished; safe to retry.
 * - `node_unreachable`: no node responds at the address.
 * - `not_joinable`: that node cannot be added: it has data, belongs to another cluster, or is a member
 *   already.
 * - `no_leader`: there is no leader at the moment; nothing was done, and it is safe to retry.
 * - `outcome_unknown`: the change may have been made, or may still be; check the list of members.
 * - `invalid_request`: the request itself is wrong.
 */
export const CHANGE_REFUSALS = [
  'member_not_found',
  'quorum_at_risk',
  'change_in_progress',
  'node_unreachable',
  'not_joinable',
  'no_leader',
  'outcome_unknown',
  'invalid_request',
] as const;

export type ChangeRefusal = (typeof CHANGE_REFUSALS)[number];

/**
 * Why a node refuses to run: its data directory conflicts with its flags or with what its peers know. The
 * message names the remedy.
 *
 * - `contradiction`: the data conflict with the flags, or with the cluster that the peers belong to.
 * - `removed`: the cluster has removed this node.
 * - `outdated`: peers have seen a later state of this node than its directory holds.
 * - `born_apart`: the nodes that it should join belong to different clusters.
 * - `history_conflict`: it has committed entries that the other members have lost and replaced.
 */
export type StartRefusal = 'contradiction' | 'removed' | 'outdated' | 'born_apart' | 'history_conflict';

/** A refused start or change of members; switch on `code`. */
export class MembershipError extends Error {
  override readonly name = 'MembershipError';
  readonly code: ChangeRefusal | StartRefusal;

  constructor(code: ChangeRefusal | StartRefusal, message: string) {
    super(message);
    this.code = code;
  }
}

/** The code to report to peers and clients: for them, a node that refuses to run is `not_joinable`. */
export function refusalCode({ code }: MembershipError): ChangeRefusal {
  switch (code) {
    case 'contradiction':
    case 'removed':
    case 'outdated':
    case 'born_apart':
    case 'history_conflict':
      return 'not_joinable';
    default:
      return code;
  }
}
