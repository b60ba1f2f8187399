import { MembershipError, type Change, type Membership } from '@seaworthy/replica/internal';

import type { ProtectionGuard } from './protection-guard.ts';

/** Lists or changes the members. A new member is refused while it would expose a port that lacks protection. */
export async function changeMembers(
  membership: Membership | null,
  protection: Pick<ProtectionGuard, 'whyNoNewMembers'>,
  change: Change,
): Promise<unknown> {
  if (membership === null)
    throw new MembershipError('no_leader', 'this server is still recovering, or does not support members');
  const why = change.type === 'add' ? protection.whyNoNewMembers : null;
  if (why !== null) throw new MembershipError('not_joinable', why);
  return await membership.change(change);
}
