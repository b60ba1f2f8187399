import { decode, endOf, isUtf8, type Bytes } from '../keys/bytes.ts';

export type Right = 'read' | 'write';
export type Access = Right | 'readwrite';

/**
 * A permission in the format of `/v1/roles`. It applies to a `key`, to a `prefix`, or to the range between `from` and
 * `to`.
 */
export interface Permission {
  readonly key?: string;
  readonly prefix?: string;
  readonly from?: string;
  readonly to?: string;
  readonly keyEncoding?: 'utf8' | 'base64';
  readonly access: Access;
}

/** The built-in role that allows everything. */
export const ROOT = 'root';

export interface Role {
  readonly name: string;
  readonly permissions: readonly Permission[];
}

/** The keys from `from` (inclusive) to `to` (exclusive). A null `to` means no upper bound. */
export interface Interval {
  readonly from: Bytes;
  readonly to: Bytes | null;
}

/** A permission in the format of etcd's JSON gateway, which omits default values. */
export interface EtcdPermission {
  readonly permType?: 'READ' | 'WRITE' | 'READWRITE';
  readonly key?: string;
  readonly range_end?: string;
}

export function intervalOfKey(key: Bytes): Interval {
  return { from: key, to: `${key}\0` };
}

export function readEtcdPermission(given: EtcdPermission): Interval & { readonly access: Access } {
  const [from, end] = [atob(given.key ?? ''), atob(given.range_end ?? '')];
  const access = (given.permType ?? 'READ').toLowerCase() as Access;
  return { access, ...(end === '' ? intervalOfKey(from) : { from, to: end === '\0' ? null : end }) };
}

/** The intervals on which at least one of `granted` gives the right. They are sorted, and never touch or overlap. */
export function intervalsOf(
  granted: readonly (Interval & { readonly access: Access })[],
  right: Right,
): readonly Interval[] {
  const merged: Interval[] = [];
  const filled = granted.filter(
    ({ access, from, to }) => access.includes(right) && (to === null || from < to),
  );
  for (const { from, to } of filled.sort((a, b) => (a.from < b.from ? -1 : 1))) {
    const last = merged.at(-1);
    if (last === undefined || (last.to !== null && last.to < from)) merged.push({ from, to });
    else if (last.to !== null && (to === null || to > last.to)) merged[merged.length - 1] = { ...last, to };
  }
  return merged;
}

/** Whether the result of {@link intervalsOf} includes all of `wanted`. */
export function covers(intervals: readonly Interval[], wanted: Interval): boolean {
  return intervals.some(
    ({ from, to }) => from <= wanted.from && (to === null || (wanted.to !== null && wanted.to <= to)),
  );
}

/** The shortest form of an interval, as `/v1/roles` would give it. */
export function permissionOf({ from, to, access }: Interval & { readonly access: Access }): Permission {
  const parts =
    to === `${from}\0` ? { key: from } : (to ?? '') === endOf(from) ? { prefix: from } : { from, to };
  const given = Object.entries(parts).filter((entry): entry is [string, string] => entry[1] !== null);
  const isText = given.every(([, bytes]) => isUtf8(bytes));
  const written = given.map(([name, bytes]) => [name, isText ? decode(bytes) : btoa(bytes)]);
  return { ...(Object.fromEntries(written) as object), keyEncoding: isText ? 'utf8' : 'base64', access };
}
