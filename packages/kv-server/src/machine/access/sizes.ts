import type { AccessChange, PermissionText } from './changes.ts';
import type { Interval } from './permission.ts';

/*
 * The memory that users, roles and tokens take. The figures are upper bounds for V8 on 64 bits, and a test compares them
 * with the heap. `apply` never decides by them, so they may change between releases.
 */

/** A permission's object, the headers of its two strings, and its slots in the role and in both indexes. */
const PERMISSION_BYTES = 152;
/** A role's objects and lists, its two indexes, and its slots in the map of roles and in a snapshot's copy. */
const ROLE_BYTES = 640;
/**
 * A user's objects and its slots in the maps. This includes the hash of a password even if the user has none, so that a
 * password can always be changed.
 */
const USER_BYTES = 384;
/** A token's object, its slots in the maps, and its share of its user's list of tokens. */
const TOKEN_BYTES = 320;
/** A string's header and padding, and the slot that refers to it. */
const STRING_BYTES = 32;

function bytesOfPermission({ from, to }: Interval): number {
  return PERMISSION_BYTES + from.length + (to?.length ?? 0);
}

export function bytesOfRole(name: string, permissions: readonly Interval[]): number {
  return permissions.reduce((sum, each) => sum + bytesOfPermission(each), ROLE_BYTES + bytesOfText(name));
}

export function bytesOfUser(name: string, roles: readonly string[]): number {
  return roles.reduce((sum, role) => sum + bytesOfText(role), USER_BYTES + bytesOfText(name));
}

export function bytesOfToken(id: string, token: Readonly<Record<'user' | 'hash' | 'note', string>>): number {
  return (
    TOKEN_BYTES +
    bytesOfText(id) +
    bytesOfText(token.user) +
    bytesOfText(token.hash) +
    bytesOfText(token.note)
  );
}

/** One character beyond Latin-1 makes V8 store the whole string with two bytes per character. */
function bytesOfText(text: string): number {
  return STRING_BYTES + (/[\u0100-\uffff]/.test(text) ? 2 : 1) * text.length;
}

/** The memory of what a change stores, regardless of what it replaces. Nothing is built to compute it. */
export function bytesAddedBy(change: AccessChange): number {
  switch (change.do) {
    case 'set-user':
      return bytesOfUser(change.name, [...new Set(change.roles)]);
    case 'set-user-role':
      return change.has ? bytesOfText(change.role) : 0;
    case 'set-role':
      return change.permissions.reduce(
        (sum, each) => sum + bytesOfEncoded(each),
        bytesOfRole(change.name, []),
      );
    case 'set-permission':
      return change.permission.read || change.permission.write ? bytesOfEncoded(change.permission) : 0;
    case 'add-token':
      return bytesOfToken(change.id, change);
    // The first user is added only to a store without users, which could not be administered otherwise.
    case 'create-root':
    case 'enable':
    case 'disable':
    case 'delete-user':
    case 'delete-role':
    case 'delete-token':
    case 'open-session':
    case 'set-alarm':
      return 0;
  }
}

/** {@link bytesOfPermission} for a permission as it is in the log. */
function bytesOfEncoded({ key, end }: PermissionText): number {
  const keyBytes = Buffer.byteLength(key, 'base64');
  return PERMISSION_BYTES + keyBytes + (end === null ? keyBytes + 1 : Buffer.byteLength(end, 'base64'));
}
