import type { Item } from '../../history/keys.ts';
import { areSame, describeChanges } from './compare-results.ts';
import type { WatchLog } from './operations.ts';
import type { KeysViolation } from './violation.ts';

/** What those who watch everything told: the changes of each revision. */
export interface ChangeLog {
  /** Without those of which nothing was told. */
  readonly changes: ReadonlyMap<number, readonly Item[]>;
  /** Everything from one to the other was told, by one or by several. */
  readonly since: number;
  readonly through: number;
  readonly violations: readonly KeysViolation[];
}

/** Puts together what was told of all keys that begin with `scope`. */
export function changeLogOf(watchLogs: readonly WatchLog[], scope: string): ChangeLog {
  const all = watchLogs.filter(({ watch: { of, only } }) => {
    return only === undefined && typeof of === 'object' && 'prefix' in of && scope.startsWith(of.prefix);
  });
  const changes = new Map<number, readonly Item[]>();
  const tellers = new Map<number, string>();
  const violations: KeysViolation[] = [];
  for (const { name, parts } of all)
    for (const { revision, changes: told } of parts.flatMap((part) => part.told)) {
      const known = changes.get(revision);
      if (known === undefined) {
        changes.set(revision, told);
        tellers.set(revision, name);
      } else if (!areSame(known, told)) {
        const sentence = `${name} was told that revision ${revision} changed ${describeChanges(told)}, but ${tellers.get(revision) ?? ''} ${describeChanges(known)}`;
        violations.push({ check: 'watches', sentence, operations: [] });
      }
    }
  return { changes, ...spanOf(all), violations };
}

/** The longest span from the first revision on that somebody was told of without a gap. */
function spanOf(watchLogs: readonly WatchLog[]): { readonly since: number; readonly through: number } {
  const all = watchLogs
    .filter(({ parts }) => parts.length > 0)
    .map(({ since, parts }) => ({
      since,
      through: Math.max(since - 1, ...parts.map((part) => part.through)),
    }))
    .sort((a, b) => a.since - b.since);
  const spans = all.filter((span) => span.through >= span.since);
  // Nothing may have changed since anybody could watch.
  const since = (spans[0] ?? all.at(-1))?.since ?? 0;
  let through = since - 1;
  for (const span of spans) if (span.since <= through + 1) through = Math.max(through, span.through);
  return { since, through };
}
