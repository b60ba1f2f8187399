import { encode } from '../keys/bytes.ts';
import type { Access, Permission } from './permissions.ts';

/** A permission as a row of the form. */
export interface PermissionDraft {
  readonly access: Access;
  readonly scope: 'prefix' | 'key' | 'range' | 'all';
  /** The prefix, the key, or the first key of the range. */
  readonly first: string;
  readonly to: string;
  readonly keyEncoding: 'utf8' | 'base64';
}

export function draftOf({
  access,
  key,
  prefix,
  from,
  to = '',
  keyEncoding = 'utf8',
}: Permission): PermissionDraft {
  const scope = key !== undefined ? 'key' : prefix === undefined ? 'range' : prefix === '' ? 'all' : 'prefix';
  const first = key ?? prefix ?? from ?? '';
  // Use base64 for keys that contain a line break, because a text field would drop the line break.
  if (!/[\r\n]/.test(first + to)) return { access, scope, first, to, keyEncoding };
  return { access, scope, first: btoa(encode(first)), to: btoa(encode(to)), keyEncoding: 'base64' };
}

/**
 * Converts a row of the form to a permission. Throws if a blank field would grant every key, or if the range is empty.
 */
export function permissionFrom({ access, scope, first, to, keyEncoding }: PermissionDraft): Permission {
  if (scope === 'all') return { access, prefix: '' };
  if (first === '' && (scope !== 'range' || to === ''))
    throw new Error('a permission names no keys; choose “All keys” if you mean that');
  if (scope !== 'range') return { access, [scope]: first, keyEncoding };
  if (to === '') return { access, from: first, keyEncoding };
  const bytes = keyEncoding === 'base64' ? atob : encode;
  if (bytes(first) >= bytes(to)) throw new Error(`the range from “${first}” up to “${to}” has no keys`);
  return { access, from: first, to, keyEncoding };
}
