import { signal } from '@preact/signals';

import { requestJson } from '../api.ts';
import { checkIn } from '../check-in.ts';
import {
  intervalsOf,
  permissionOf,
  readEtcdPermission,
  ROOT,
  type EtcdPermission,
  type Interval,
  type Role,
} from './permissions.ts';

/** The user of the page and that user's rights. A view uses this to avoid sending requests that would be refused. */
export interface Identity {
  /** Whether access control is on. */
  readonly enabled: boolean;
  readonly user: string | null;
  /** Whether everything is allowed, either because the user has the role root or because access control is off. */
  readonly isRoot: boolean;
  /** The roles of a user who is not root. */
  readonly roles: readonly Role[];
  readonly read: readonly Interval[];
  readonly write: readonly Interval[];
}

export const EVERY_KEY: Interval = { from: '', to: null };

/** Null until {@link refreshIdentity} has succeeded. */
export const identity = signal<Identity | null>(null);

/**
 * Reads the user's identity and rights. Resolves with null if a login is needed. Reading a
 * user's roles needs a majority of the nodes.
 */
export async function refreshIdentity(end?: AbortSignal): Promise<Identity | null> {
  const signal = end ?? null;
  const { enabled, user } = await checkIn();
  if (enabled && user === null) return (identity.value = null);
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
