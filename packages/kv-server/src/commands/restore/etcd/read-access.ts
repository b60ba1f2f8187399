import { isUtf8 } from 'node:buffer';

import { permissionTextOf } from '../../../api/etcd/permissions.ts';
import { Access } from '../../../machine/access/access.ts';
import { whyInvalid } from '../../../machine/access/changes.ts';
import { locksOut } from '../../../machine/access/last-root.ts';
import { NEWEST_LEVEL } from '../../../machine/entries/level.ts';
import { Refused } from '../../../machine/refused.ts';
import { whyUnusable } from '../../../service/auth/bcrypt.ts';
import type { BoltFile } from './bolt-file.ts';
import { damaged } from './etcd-snapshot-error.ts';
import { quoted, type Findings } from './findings.ts';
import { decodeRecord, storedRole, storedUser } from './records.ts';

const UNFIT = 'users and roles (--drop-access leaves out all of them)';

/**
 * Reads etcd's users and roles, and whether authentication is on. The users and roles must pass the same checks as
 * those created by requests.
 */
export function readAccess(database: BoltFile, findings: Findings): Access {
  const access = new Access();
  const apply = (subject: string, change: Parameters<Access['apply']>[0], obstacle: string | null): void => {
    const why = obstacle ?? whyInvalid(change) ?? whyRefused(() => access.apply(change, 0, NEWEST_LEVEL));
    if (why !== null) findings.refuse(UNFIT, `${subject} (${why.replace(/\p{Cc}/gu, '\ufffd')})`);
  };
  for (const { key, value } of database.descending('authRoles')) {
    const { name, permissions } = decodeRecord(storedRole, value, 'a role');
    if (!key.equals(name)) throw damaged(`the role ${quoted(key)} has two names`);
    const role = { name: textOf(name), permissions: permissions.map(permissionTextOf) };
    apply(`role ${quoted(name)}`, { do: 'set-role', ...role }, whyNoName(name));
  }
  for (const { key, value } of database.descending('authUsers')) {
    const { name, password: hash, roles, options } = decodeRecord(storedUser, value, 'a user');
    if (!key.equals(name)) throw damaged(`the user ${quoted(key)} has two names`);
    const password = options?.hasNoPassword === true || hash.length === 0 ? null : textOf(hash);
    const user = { name: textOf(name), password, roles: roles.map(textOf) };
    const obstacle = whyNoName(name) ?? (password === null ? null : whyUnusable(password));
    apply(`user ${quoted(name)}`, { do: 'set-user', ...user }, obstacle);
  }
  if (!isAuthOn(database)) return access;
  if (locksOut(access, { do: 'enable' }, 0))
    findings.warn('no user with the role root has a password, so root needs a client certificate');
  apply('authentication', { do: 'enable', strict: true }, null);
  return access;
}

function isAuthOn(database: BoltFile): boolean {
  const flag = database.get('auth', 'authEnabled')?.toString('hex') ?? '00';
  if (flag !== '00' && flag !== '01') throw damaged('authentication is neither on nor off');
  return flag === '01';
}

function whyRefused(change: () => void): string | null {
  try {
    change();
    return null;
  } catch (error) {
    if (error instanceof Refused) return error.message;
    throw error;
  }
}

function whyNoName(name: Uint8Array): string | null {
  return isUtf8(name) ? null : 'the name is not UTF-8';
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('utf8');
}
