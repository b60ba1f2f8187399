// Translates the model's changes and inspections into calls of the HTTP API or of etcd's gateway, and translates the
// responses back into the model's answers.
import type { JsonAnswer, JsonRequest } from '@seaworthy/client';

import { toBase64 } from '../features/etcd-gateway.ts';
import { ACCESS_OFF } from './answer-check.ts';
import { describeRole, describeToken, describeUser, list, ok } from './model/answers.ts';
import { only, type Change, type Inspection, type Interval, type Permission } from './model/request.ts';

/** A request that a client can make over HTTP. */
export type HttpCall = Exclude<Change, { do: 'create-root' }> | Inspection;

/**
 * Maps etcd's error messages to the model's answers. Revoking something that was never granted changes nothing, and the
 * model counts that as a success.
 */
const ETCD_ERRORS: Readonly<Record<string, string>> = {
  'permission denied': 'permission_denied',
  'invalid auth token': 'unauthenticated',
  'user name is empty': 'unauthenticated',
  'authentication failed': 'unauthenticated',
  'authentication is not enabled': ACCESS_OFF,
  'user name not found': 'user_not_found',
  'role name not found': 'role_not_found',
  'invalid auth management': 'root_required',
  'alarms are active already': 'invalid_request',
  'is not granted to the': ok(),
  'too many requests': 'busy',
};
/** gRPC's `UNAVAILABLE`. */
const UNAVAILABLE = 14;

interface ListedPermission {
  readonly key?: string;
  readonly prefix?: string;
  readonly from?: string;
  readonly to?: string;
  readonly access: 'read' | 'write' | 'readwrite';
}

/** The union of the fields of all response bodies. Each response has only some of them. */
interface Body {
  readonly code: string | number;
  readonly message: string;
  readonly token: string;
  readonly enabled: boolean;
  readonly strict?: boolean;
  readonly users: readonly { name: string; roles: readonly string[]; hasPassword: boolean }[];
  readonly roles: readonly { name: string; permissions: readonly ListedPermission[] }[];
  readonly tokens: readonly { id: string; user: string; leftMs: number | null }[];
}

/** The `url` of the result is only a path. */
export function toHttp(call: HttpCall): JsonRequest {
  const post = (url: string, body: object): JsonRequest => ({ method: 'POST', url, body });
  switch (call.do) {
    case 'show-access':
      return { method: 'GET', url: '/v1/access' };
    case 'list-users':
    case 'list-roles':
    case 'list-tokens':
      return { method: 'GET', url: `/v1/${call.do.slice('list-'.length)}` };
    case 'delete-user':
    case 'delete-role':
    case 'delete-token':
      return { method: 'DELETE', url: `/v1/${call.do.slice('delete-'.length)}s/${call.name}` };
    case 'back-up':
      return { method: 'POST', url: '/v1/backups' };
    case 'enable':
      return post('/v1/access', { enabled: true, strict: call.strict });
    case 'disable':
      return post('/v1/access', { enabled: false });
    case 'set-user':
      return post('/v1/users', {
        name: call.name,
        when: call.when,
        password: call.password,
        roles: call.roles,
      });
    case 'set-role':
      return post('/v1/roles', {
        name: call.name,
        when: call.when,
        permissions: call.permissions.map(toListed),
      });
    case 'add-token':
      return post('/v1/tokens', { user: call.user, ttlMs: call.ttlMs });
    case 'etcd-status':
      return post('/v3/maintenance/status', {});
    case 'login':
      return post('/v3/auth/authenticate', { name: call.user, password: call.password });
    case 'set-user-role':
      return call.has
        ? post('/v3/auth/user/grant', { user: call.name, role: call.role })
        : post('/v3/auth/user/revoke', { name: call.name, role: call.role });
    case 'set-permission': {
      const { name, permission } = call;
      const { read, write } = permission;
      if (!read && !write) return post('/v3/auth/role/revoke', { role: name, ...toEtcdRange(permission) });
      const permType = accessOf(permission).toUpperCase();
      return post('/v3/auth/role/grant', { name, perm: { permType, ...toEtcdRange(permission) } });
    }
    case 'set-alarm': {
      const [alarm, memberID] = call.alarm.split(' ');
      return post('/v3/maintenance/alarm', {
        action: call.isActive ? 'ACTIVATE' : 'DEACTIVATE',
        alarm,
        memberID,
      });
    }
  }
}

export function describeResponse(call: HttpCall, response: JsonAnswer): string {
  const body = response.body as Body;
  if (response.status !== 200) return describeError(body);
  const listed = (parts: readonly string[]): string => ok(list(parts.toSorted()));
  switch (call.do) {
    case 'show-access':
      return listed([`${body.enabled} ${body.strict === true}`]);
    case 'list-users':
      return listed(body.users.map(({ name, roles, hasPassword }) => describeUser(name, roles, hasPassword)));
    case 'list-roles':
      return listed(
        body.roles.map(({ name, permissions }) => describeRole(name, permissions.map(fromListed))),
      );
    case 'list-tokens':
      return listed(
        body.tokens.flatMap(({ id, user, leftMs }) => describeToken(id, user, leftMs ?? Infinity)),
      );
    case 'add-token':
    case 'login':
      return ok(idOfToken(body.token));
    default:
      return ok();
  }
}

export function idOfToken(token: string): string {
  return token.slice(0, token.indexOf('.'));
}

function describeError({ code, message }: Body): string {
  // The model does not specify when a server forgets an expired token, so `token_not_found` counts as a success.
  if (typeof code === 'string') return code === 'token_not_found' ? ok() : code;
  if (code === UNAVAILABLE) return 'outcome_unknown';
  return Object.entries(ETCD_ERRORS).find(([text]) => message.includes(text))?.[1] ?? message;
}

function isOneKey({ from, to }: Interval): boolean {
  return to === only(from).to;
}

function accessOf({ read, write }: Permission): ListedPermission['access'] {
  return read ? (write ? 'readwrite' : 'read') : 'write';
}

function toListed(permission: Permission): ListedPermission {
  const { from, to } = permission;
  const keys = isOneKey(permission) ? { key: from } : { from, ...(to !== null && { to }) };
  return { ...keys, access: accessOf(permission) };
}

function fromListed({ key, prefix, from = '', to, access }: ListedPermission): Permission {
  const rights = { read: access !== 'write', write: access !== 'read' };
  if (key !== undefined) return { ...only(key), ...rights };
  if (prefix === undefined) return { from, to: to ?? null, ...rights };
  const end = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
  return { from: prefix, to: end, ...rights };
}

function toEtcdRange(keys: Interval): { readonly key: string; readonly range_end?: string } {
  return { key: toBase64(keys.from), ...(!isOneKey(keys) && { range_end: toBase64(keys.to ?? '\0') }) };
}
