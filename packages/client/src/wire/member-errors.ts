/**
 * The reasons why a server did not change the members of its cluster. Members are changed only over HTTP, so these
 * codes are not among the native protocol's {@link ERROR_CODES}.
 */
export const MEMBER_ERROR_CODES = [
  /** No member has such an id or name. */
  'member_not_found',
  /** Without this member, the remaining voters would have no working majority. */
  'quorum_at_risk',
  /** Another change of the members is under way; this one was not begun. */
  'change_in_progress',
  /** Nothing answers at the address of the node that is to join. */
  'node_unreachable',
  /** The node that is to join has data, belongs to another cluster, or is a member already. */
  'not_joinable',
] as const;

/** A stable error code of a membership change; its meaning never changes. */
export type MemberErrorCode = (typeof MEMBER_ERROR_CODES)[number];
