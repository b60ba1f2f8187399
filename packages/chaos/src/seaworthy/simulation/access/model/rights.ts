// The model of who may do what. It follows the sections "Credentials" and "Permissions" of `docs/operating/access.md`.
// This file must not import or imitate the server's code, because the model would then share the server's mistakes.
import type { Action, Transaction } from '@seaworthy/client/wire';

import {
  contains,
  intervalOf,
  isWrite,
  only,
  textOf,
  type Credential,
  type Interval,
  type Request,
} from './request.ts';
import { keysOfLease, refuseIf, type State } from './state.ts';

export const ROOT = 'root';

/** A permission that a request requires. */
type Need = { readonly to: 'read' | 'write'; readonly keys: Interval } | typeof ROOT;

/** The user that a credential currently identifies, or null. */
export function userOf({ users, tokens, time }: State, credential: Credential): string | null {
  switch (credential.by) {
    case 'password':
      return users.get(credential.user)?.password === credential.password ? credential.user : null;
    case 'certificate':
      return users.has(credential.user) ? credential.user : null;
    case 'token': {
      const token = tokens.get(credential.id);
      return token !== undefined && time < token.endsAt ? token.user : null;
    }
    case 'nobody':
    case 'forgery':
    case 'server':
      return null;
  }
}

/** Throws a `Refusal` unless the holder of `credential` may make the request. */
export function authorise(state: State, credential: Credential, request: Request): void {
  if (!state.isOn || credential.by === 'server') return;
  if (request.do === 'show-access' || (request.do === 'etcd-status' && !state.isStrict)) return;
  const user = userOf(state, credential);
  refuseIf(user === null, 'unauthenticated');
  const session = state.sessions.get(sessionOf(request));
  refuseIf(session !== undefined && session.owner !== user, 'session_expired');
  const roles = state.users.get(user as string)?.roles ?? [];
  if (roles.includes(ROOT) || isOwnPassword(state, credential, request)) return;
  refuseIf(!needsOf(state, request).every((need) => isGranted(state, roles, need)), 'permission_denied');
}

function sessionOf(request: Request): number {
  if (request.do === 'close-session') return request.session;
  return isWrite(request) ? request.key.session : 0;
}

/**
 * Whether the request only changes the sender's own password. The manual says: "Users who logged in with their password
 * may change it, also through the etcd API". They may change nothing else about themselves.
 */
function isOwnPassword(state: State, credential: Credential, request: Request): boolean {
  const isLogin = credential.by === 'token' && state.tokens.get(credential.id)?.isLogin === true;
  if (!(credential.by === 'password' || isLogin) || request.do !== 'set-user') return false;
  const { name, password, roles, when } = request;
  return (
    name === userOf(state, credential) &&
    typeof password === 'string' &&
    roles === undefined &&
    when !== 'new'
  );
}

/**
 * Several permissions may cover an interval together. A gap can begin only at the interval's first key or where a
 * permission ends, so only those keys are tested.
 */
function isGranted(state: State, roles: readonly string[], need: Need): boolean {
  if (need === ROOT) return false;
  const permissions = roles.flatMap((role) => state.roles.get(role) ?? []).filter((each) => each[need.to]);
  return [need.keys.from, ...permissions.flatMap(({ to }) => to ?? [])]
    .filter((key) => contains(need.keys, key))
    .every((key) => permissions.some((permission) => contains(permission, key)));
}

function needsOf(state: State, request: Request): readonly Need[] {
  switch (request.do) {
    case 'get':
      return [read(only(request.name))];
    case 'watch':
      return [read(intervalOf(request.range))];
    case 'put':
    case 'append':
    case 'delete':
      return [write(only(request.name))];
    case 'cas':
      return [read(only(request.name)), write(only(request.name))];
    case 'txn':
    case 'query':
      return needsOfTransaction(state, request.transaction);
    case 'open-session':
    case 'close-session':
    case 'login':
    case 'etcd-status':
      return [];
    default:
      return [ROOT];
  }
}

/** A transaction needs the permissions for its conditions and for both branches, whichever branch is taken. */
function needsOfTransaction(state: State, transaction: Transaction): readonly Need[] {
  return [
    ...transaction.if.map(({ range }) => read(intervalOf(range))),
    ...[...transaction.then, ...transaction.else].flatMap((action) => needsOfAction(state, action)),
  ];
}

function needsOfAction(state: State, action: Action): readonly Need[] {
  const leased = (lease: number): Interval[] => keysOfLease(state, lease).map(only);
  const change = (keys: Interval, isRead: boolean): Need[] => [write(keys), ...(isRead ? [read(keys)] : [])];
  switch (action.do) {
    case 'get':
      return [read(intervalOf(action.range))];
    case 'put':
      return [...change(only(textOf(action.key)), action.previous), ...leased(action.lease).map(write)];
    case 'append':
      return change(only(textOf(action.key)), action.previous);
    case 'add':
      return change(only(textOf(action.key)), true);
    case 'delete':
      return change(intervalOf(action.range), action.previous);
    case 'choose':
      return needsOfTransaction(state, action);
    case 'grant':
      return [];
    case 'revoke':
      return leased(action.lease).map(write);
    case 'lease':
      return action.keys ? leased(action.lease).map(read) : [];
    case 'renew':
      return state.isStrict ? leased(action.lease).map(write) : [];
    case 'leases':
      return state.isStrict ? [...state.leases.keys()].flatMap(leased).map(read) : [];
    case 'compact':
      return state.isStrict ? [ROOT] : [];
  }
}

function read(keys: Interval): Need {
  return { to: 'read', keys };
}

function write(keys: Interval): Need {
  return { to: 'write', keys };
}
