import { signal } from '@preact/signals';

import { needsLogin, requestJson } from '../api.ts';
import {
  intervalsOf,
  permissionOf,
  readEtcdPermission,
  ROOT,
  type EtcdPermission,
  type Interval,
  type Role,
} from './permissions.ts';

/** Who uses the page, and with which rights. It lets a view leave out the requests that would be refused. */
export interface Identity {
  /** Whether access control is on. */
  readonly enabled: boolean;
  readonly user: string | null;
  /** Whether everything is allowed: with the role root, or while access control is off. */
  readonly isRoot: boolean;
  /** The roles of a user who is not root. */
  readonly roles: readonly Role[];
  readonly read: readonly Interval[];
  readonly write: readonly Interval[];
}

export const EVERY_KEY: Interval = { from: '', to: null };

/** Null until {@link refreshIdentity} has succeeded. */
export const identity = signal<Identity | null>(null);

/** Resolves with null if a login is needed, and shows its form. Reading a user's roles needs a majority. */
export async function refreshIdentity(end?: AbortSignal): Promise<Identity | null> {
  const signal = end ?? null;
  const { enabled, user } = await requestJson<Pick<Identity, 'enabled' | 'user'>>('v1/access', { signal });
  if (enabled && user === null) {
    needsLogin.value = true;
    return (identity.value = null);
  }
  // Only etcd's API tells users their own roles and permissions.
  const ask = <Answer>(what: string, body: object): Promise<Answer> =>
    requestJson(`v3/auth/${what}/get`, { method: 'POST', body: JSON.stringify(body), signal });
  const { roles: names = [] } = enabled
    ? await ask<{ roles?: readonly string[] }>('user', { name: user })
    : { roles: [ROOT] };
  if (names.includes(ROOT))
    return (identity.value = {
      enabled,
      user,
      isRoot: true,
      roles: [],
      read: [EVERY_KEY],
      write: [EVERY_KEY],
    });
  const roles = [];
  for (const name of names) {
    const { perm = [] } = await ask<{ perm?: readonly EtcdPermission[] }>('role', { role: name });
    roles.push({ name, granted: perm.map(readEtcdPermission) });
  }
  const all = roles.flatMap(({ granted }) => granted);
  return (identity.value = {
    enabled,
    user,
    isRoot: false,
    roles: roles.map(({ name, granted }) => ({ name, permissions: granted.map(permissionOf) })),
    read: intervalsOf(all, 'read'),
    write: intervalsOf(all, 'write'),
  });
}
