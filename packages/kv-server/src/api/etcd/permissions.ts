import type { PermissionText, RangeText } from '../../machine/access/changes.ts';
import { PERMISSION, type Permission } from './messages.ts';
import { rangeOf } from './store.ts';

const NOTHING = new Uint8Array(0);

/** An etcd key range as the store keeps it in a role. */
export function rangeTextOf(key: Uint8Array, end: Uint8Array): RangeText {
  const range = rangeOf(key, end);
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
  return { key: text(range.key), end: range.end === null ? null : text(range.end) };
}

/** An etcd permission as the store keeps it in a role. */
export function permissionTextOf({ permType, key, range_end }: Permission): PermissionText {
  return {
    ...rangeTextOf(key ?? NOTHING, range_end ?? NOTHING),
    read: permType !== PERMISSION.write,
    write: permType !== PERMISSION.read,
  };
}
