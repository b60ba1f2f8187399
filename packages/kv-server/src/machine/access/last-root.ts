import type { ErrorReply } from '@seaworthy/client/wire';

import { ROOT, type Access } from './access.ts';
import type { AccessChange } from './changes.ts';

/** A credential of a user with the role root. It is the user's password if `token` is null, and otherwise a token. */
interface RootCredential {
  readonly user: string;
  readonly token: string | null;
}

export const LOCKED_OUT: ErrorReply = {
  code: 'root_required',
  message: `while access control is on, a user with the role ${ROOT} must have a password or a token; give it one first`,
  leader: null,
  leaderUrl: null,
};

/**
 * Whether, after a change at log time `now`, access control would be on but no root user would have a password or a
 * token.
 */
export function locksOut(access: Access, change: AccessChange, now: number): boolean {
  if (!access.isOn) return change.do === 'enable' && rootCredentials(access, now).length === 0;
  if (!MAY_END.has(change.do)) return false;
  const credentials = rootCredentials(access, now);
  return credentials.length > 0 && credentials.every((credential) => ends(change, credential));
}

const MAY_END: ReadonlySet<AccessChange['do']> = new Set([
  'set-user',
  'set-user-role',
  'delete-user',
  'delete-token',
] as const);

/**
 * The passwords and unexpired tokens of all root users. Logins are not included, because they are revoked together with
 * their password.
 */
function rootCredentials(access: Access, now: number): readonly RootCredential[] {
  const credentials: RootCredential[] = [];
  for (const user of access.roots) {
    if (access.users.get(user)?.password !== null) credentials.push({ user, token: null });
    for (const token of access.tokensOf(user))
      if ((access.tokens.get(token)?.endsAt ?? Infinity) > now) credentials.push({ user, token });
  }
  return credentials;
}

function ends(change: AccessChange, { user, token }: RootCredential): boolean {
  if (change.do === 'delete-token') return change.id === token;
  if (!('name' in change) || change.name !== user) return false;
  if (change.do === 'set-user-role') return change.role === ROOT && !change.has;
  if (change.do !== 'set-user') return change.do === 'delete-user';
  return change.roles?.includes(ROOT) === false || (token === null && change.password === null);
}
