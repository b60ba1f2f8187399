/**
 * Why a change of the members, or a node's way into a cluster, was refused.
 *
 * - `member_not_found`: no member has this id or name.
 * - `quorum_at_risk`: too few of the voters that would be left answer.
 * - `change_in_progress`: another change is not over; it can be asked for again.
 * - `node_unreachable`: nobody answers at the address.
 * - `not_joinable`: that node cannot be added: it has data, belongs elsewhere, or is a member already.
 * - `no_leader`: nobody leads at the moment; nothing was done, and it can be asked for again.
 * - `outcome_unknown`: it may have been done, or may still be; the list of members will tell.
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
 * Why a node cannot take its place: what its directory holds and what it was asked to do, or what the others know, do not go
 * together. The message names the way out.
 *
 * - `contradiction`: flags name members that the data do not know.
 * - `removed`: the cluster has removed this node.
 * - `outdated`: the others saw a later state of this node than its directory holds.
 * - `born_apart`: the nodes that it is to join belong to different clusters.
 */
export type StartRefusal = 'contradiction' | 'removed' | 'outdated' | 'born_apart';

/** What `@seaworthy/kv-server` says about members; switch on `code`. */
export class MembershipError extends Error {
  override readonly name = 'MembershipError';
  readonly code: ChangeRefusal | StartRefusal;

  constructor(code: ChangeRefusal | StartRefusal, message: string) {
    super(message);
    this.code = code;
  }
}

/** How others are told of an error: to them, a node that cannot take its place cannot be added. */
export function refusalCode({ code }: MembershipError): ChangeRefusal {
  switch (code) {
    case 'contradiction':
    case 'removed':
    case 'outdated':
    case 'born_apart':
      return 'not_joinable';
    default:
      return code;
  }
}
