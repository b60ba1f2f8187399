import type { Item } from '../../../runner/history/keys.ts';
import type { KeysViolation } from '../../../runner/verdict/keys-results.ts';
import { areSame, describeChanges } from './compare-results.ts';
import type { WatchLog } from './operations.ts';

/** The changes of each revision, as reported by the watches on all keys. */
export interface ChangeLog {
  /** Revisions without reported changes are left out. */
  readonly changes: ReadonlyMap<number, readonly Item[]>;
  /** The watches together cover every revision from `since` to `through`. */
  readonly since: number;
  readonly through: number;
  readonly violations: readonly KeysViolation[];
}

/** Merges the events of the watches that cover all keys with the prefix `scope`. */
export function changeLogOf(watchLogs: readonly WatchLog[], scope: string): ChangeLog {
  const all = watchLogs.filter(({ watch: { of, only } }) => {
    return only === undefined && typeof of === 'object' && 'prefix' in of && scope.startsWith(of.prefix);
  });
  const changes = new Map<number, readonly Item[]>();
  const reporters = new Map<number, string>();
  const violations: KeysViolation[] = [];
  for (const { name, parts } of all)
    for (const { revision, changes: told } of parts.flatMap((part) => part.told)) {
      const known = changes.get(revision);
      if (known === undefined) {
        changes.set(revision, told);
        reporters.set(revision, name);
      } else if (!areSame(known, told)) {
        const sentence = `${name} was told that revision ${revision} changed ${describeChanges(told)}, but ${reporters.get(revision) ?? ''} was told that it changed ${describeChanges(known)}`;
        violations.push({ check: 'watches', sentence, operations: [] });
      }
    }
  return { changes, ...spanOf(all), violations };
}

/** The range of revisions that the watches cover without a gap, beginning at the first watched revision. */
function spanOf(watchLogs: readonly WatchLog[]): { readonly since: number; readonly through: number } {
  const all = watchLogs
    .filter(({ parts }) => parts.length > 0)
    .map(({ since, parts }) => ({
      since,
      through: parts.reduce((last, part) => Math.max(last, part.through), since - 1),
    }))
    .sort((a, b) => a.since - b.since);
  const spans = all.filter((span) => span.through >= span.since);
  // `spans` is empty if no key has changed since the watches began.
  const since = (spans[0] ?? all.at(-1))?.since ?? 0;
  let through = since - 1;
  for (const span of spans) if (span.since <= through + 1) through = Math.max(through, span.through);
  return { since, through };
}
