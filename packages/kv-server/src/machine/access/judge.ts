import type { CommandReader, ErrorReply } from '@seaworthy/client/wire';

import type { Leases } from '../leases/leases.ts';
import { rulesAt } from '../level-rules.ts';
import { ROOT, type Access } from './access.ts';
import type { AccessChange } from './changes.ts';
import { missingFor, type Need } from './needs.ts';
import type { Rights } from './rights.ts';
import type { Sender } from './sender.ts';

/*
 * Authorization. The server that receives a request checks it first, to keep denied requests out of the log. Every
 * replica checks the request again when it applies the entry. This second check is decisive, because the rights may
 * have changed in between.
 */

/** The part of the replicated state that rights depend on. */
export interface JudgedState {
  readonly access: Access;
  readonly leasedKeys: Leases;
  readonly logTime: number;
  readonly level: number;
  /** The user for whom a session was opened, or undefined if there is no such session. */
  ownerOf(session: number): string | null | undefined;
}

export const WRONG_PASSWORD: ErrorReply = denial('unauthenticated', 'the user name or the password is wrong');
export const WRONG_TOKEN: ErrorReply = denial('unauthenticated', 'the token is unknown, or has expired');

/** Why the sender may not run a command; null if the sender may. */
export function whyDenied(state: JudgedState, sender: Sender, command: CommandReader): ErrorReply | null {
  const rights = rightsOf(state, sender);
  if ('code' in rights) return rights;
  const { session } = command;
  const owner = session === 0 ? undefined : state.ownerOf(session);
  // Refuse the session of another user. Otherwise, the sender could use up the owner's sequence numbers, or read the
  // owner's answers.
  if (owner !== undefined && owner !== sender.user) return noSession(session, sender);
  const missing = missingFor(rights, command, state.leasedKeys, state.access.isStrict);
  if (missing === 'root') return lacksRoot(sender.user);
  return missing === null
    ? null
    : denial('permission_denied', `${sender.user} may not ${described(missing)}`);
}

/** Why the sender may not make an access change, or null if the change is allowed. */
export function whyChangeDenied(state: JudgedState, sender: Sender, change: AccessChange): ErrorReply | null {
  const rights = rightsOf(state, sender);
  if ('code' in rights) return rights;
  const { user, by, credential } = sender;
  if (rights.isRoot || (change.do === 'open-session' && change.user === user)) return null;
  if (change.do === 'add-token' && change.user === user && by === 'password') {
    if (change.password !== undefined || !rulesAt(state.level).marksLogins) return null;
  }
  if (change.do === 'set-user' && isOwnPassword(user, change)) {
    // Users may change their own password only if they authenticated with it. Otherwise, the holder of a token or
    // certificate could set a password, and keep using it after the token or certificate is revoked. A login token is
    // acceptable, because it was issued in exchange for the password.
    if (by === 'password' || (by === 'token' && state.access.tokens.get(credential)?.isLogin === true))
      return null;
    return denial(
      'permission_denied',
      `${user} must log in with the old password to change it, or ask ${ROOT}`,
    );
  }
  return lacksRoot(user);
}

/** Whether a change sets a new password for `user`, and does nothing else. */
export function isOwnPassword(
  user: string | null,
  change: {
    readonly name: string;
    readonly password?: unknown;
    readonly roles?: unknown;
    readonly when?: unknown;
  },
): boolean {
  const { name, password, roles, when } = change;
  return name === user && typeof password === 'string' && roles === undefined && when !== 'new';
}

export function lacksRoot(user: string): ErrorReply {
  return denial('permission_denied', `${user} lacks the role ${ROOT}`);
}

function noSession(session: number, { user }: Sender): ErrorReply {
  return denial('session_expired', `${user} has no session ${session}`);
}

/** Returns the sender's rights, or an error if the sender's credential is no longer valid. */
function rightsOf({ access, logTime }: JudgedState, { user, by, credential }: Sender): Rights | ErrorReply {
  if (by === 'password' && access.users.get(user)?.password !== credential) return WRONG_PASSWORD;
  if (by === 'token') {
    const token = access.tokens.get(credential);
    if (token?.user !== user) return WRONG_TOKEN;
    // The expiry of a login is checked only by the server that receives the request, and not here. etcd's clients keep
    // renewing their leases after their login has expired.
    if (token.isLogin !== true && token.endsAt !== null && token.endsAt <= logTime) return WRONG_TOKEN;
  }
  return access.rightsOf(user) ?? denial('unauthenticated', `there is no user ${user}`);
}

/** Describes a missing right without revealing keys that the sender did not name. */
function described(need: Exclude<Need, 'root'>): string {
  if ('lease' in need)
    return `${need.right} all keys of ${need.lease === 'all' ? 'all leases' : `lease ${need.lease}`}`;
  const { right, range } = need;
  const text = (bytes: Uint8Array): string => JSON.stringify(Buffer.from(bytes).toString('utf8'));
  if (range.end === null) return `${right} the key ${text(range.key)}`;
  const end = range.end.length === 0 ? ' on' : ` up to ${text(range.end)}`;
  return `${right} the keys from ${text(range.key)}${end}`;
}

function denial(code: ErrorReply['code'], message: string): ErrorReply {
  return { code, message, leader: null, leaderUrl: null };
}
