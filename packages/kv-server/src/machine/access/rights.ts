import type { KeyRange } from '@seaworthy/client/wire';

import { keyToString } from '../bytes.ts';

export type Right = 'read' | 'write';

/** What a role may do with a range of keys. */
export interface Permission {
  readonly range: KeyRange;
  readonly read: boolean;
  readonly write: boolean;
}

/** A half-open key range; `to` is null if unbounded. Both strings have one character per byte. */
interface Interval {
  readonly from: string;
  readonly to: string | null;
}

/** A key, either as bytes or as a string with one character per byte. */
type Key = Uint8Array | string;

/** A user's effective rights. A check uses binary search, because every replica checks every write. */
export class Rights {
  /** Whether everything is allowed. */
  readonly isRoot: boolean;
  /** The allowed intervals for each right. They are sorted, and never touch or overlap. */
  readonly #intervals: Readonly<Record<Right, readonly Interval[]>>;

  constructor(isRoot: boolean, permissions: readonly Permission[]) {
    this.isRoot = isRoot;
    const of = (right: Right): readonly Interval[] =>
      merge(permissions.filter((permission) => permission[right]).map(({ range }) => intervalOf(range)));
    this.#intervals = { read: of('read'), write: of('write') };
  }

  /** Whether the right holds for every key of the range, including keys that do not exist. */
  has(right: Right, range: KeyRange): boolean {
    if (range.end === null) return this.hasKey(right, range.key);
    if (this.isRoot) return true;
    const { from, to } = intervalOf(range);
    const allowed = lastFrom(this.#intervals[right], from);
    return allowed !== undefined && !endsBefore(allowed, to);
  }

  /** {@link has} for a single key. */
  hasKey(right: Right, key: Key): boolean {
    if (this.isRoot) return true;
    const allowed = lastFrom(this.#intervals[right], key);
    return allowed !== undefined && (allowed.to === null || !isAtMost(allowed.to, key));
  }
}

function intervalOf({ key, end }: KeyRange): Interval {
  const from = keyToString(key);
  // The key that directly follows a key is that key with a zero byte appended.
  if (end === null) return { from, to: `${from}\0` };
  return { from, to: end.length === 0 ? null : keyToString(end) };
}

function endsBefore({ to }: Interval, end: string | null): boolean {
  return to !== null && (end === null || to < end);
}

/**
 * Whether `bound` is at most `key`. The bytes are compared directly, because converting the key to a string would cost
 * half as much as the put itself.
 */
function isAtMost(bound: string, key: Key): boolean {
  if (typeof key === 'string') return bound <= key;
  const common = Math.min(bound.length, key.length);
  for (let at = 0; at < common; at++) {
    const difference = bound.charCodeAt(at) - (key[at] as number);
    if (difference !== 0) return difference < 0;
  }
  return bound.length <= key.length;
}

/** The last interval that begins at or before `key`. */
function lastFrom(intervals: readonly Interval[], key: Key): Interval | undefined {
  let low = 0;
  let high = intervals.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isAtMost((intervals[middle] as Interval).from, key)) low = middle + 1;
    else high = middle;
  }
  return low === 0 ? undefined : intervals[low - 1];
}

/**
 * Merges adjacent and overlapping intervals, as a range may span several permissions. Drops empty intervals.
 */
function merge(intervals: readonly Interval[]): readonly Interval[] {
  const merged: Interval[] = [];
  const filled = intervals.filter(({ from, to }) => to === null || from < to);
  for (const next of filled.sort((a, b) => (a.from < b.from ? -1 : a.from > b.from ? 1 : 0))) {
    const last = merged.at(-1);
    if (last === undefined || (last.to !== null && last.to < next.from)) merged.push(next);
    else if (endsBefore(last, next.to)) merged[merged.length - 1] = { from: last.from, to: next.to };
  }
  return merged;
}
