import type { Item, WatchEvent } from '../../../runner/history/keys.ts';
import type { KeysViolation } from '../../../runner/verdict/keys-results.ts';
import type { ChangeLog } from './change-log.ts';
import { areSame, describeChanges, describeItem, isSame } from './compare-results.ts';
import type { WatchLog } from './operations.ts';
import { nameOf } from './operations.ts';
import type { Replayed } from './replay.ts';
import { isIn } from './versioned-store.ts';

/**
 * Checks a watch against the change log:
 * - Each revision arrives once, complete and in order.
 * - No revision is skipped across reconnects.
 * - No event concerns a key that is not watched.
 * - Previous values are correct.
 * - Progress is never reported ahead of the events.
 */
export function checkWatch(
  watchLog: WatchLog,
  replayed: Replayed,
  changeLog: ChangeLog,
): KeysViolation | null {
  const { name, since, parts } = watchLog;
  const wanted = wantedOf(watchLog, replayed, changeLog);
  let [last, next] = [since - 1, 0];
  /** Describes the next expected revision if the watch has skipped it. */
  const missed = (before: number): string | null => {
    const missing = wanted[next];
    if (missing === undefined || missing.revision >= before) return null;
    return `revision ${missing.revision}, which changed ${describeChanges(missing.changes)}${by(replayed, missing.revision)}`;
  };
  const violation = (what: string, revision: number): KeysViolation => {
    const source = replayed.makers.get(revision);
    const operations = source !== undefined && 'from' in source ? [source.from] : [];
    return { check: 'watches', sentence: `${name} ${what}`, operations };
  };
  for (const { told, through, at } of parts) {
    for (const { revision, changes } of told) {
      if (revision <= last)
        return violation(
          `was told of revision ${revision} after it had been told of everything up to ${last}`,
          revision,
        );
      if (revision > changeLog.through) return null;
      const left = missed(revision);
      if (left !== null) return violation(`was told of revision ${revision}, but not of ${left}`, revision);
      const right = wanted[next]?.revision === revision ? (wanted[next++]?.changes ?? []) : [];
      const wrong = compare(changes, right, watchLog, replayed, revision);
      if (wrong !== null) return violation(`was told that revision ${revision} changed ${wrong}`, revision);
      const source = replayed.makers.get(revision);
      if (source !== undefined && 'from' in source && source.from > at)
        return violation(
          `was told of revision ${revision} before ${nameOf(source)} had asked for it`,
          revision,
        );
      last = revision;
    }
    const left = missed(Math.min(through, changeLog.through) + 1);
    if (left !== null)
      return violation(
        `was told that it had seen everything up to revision ${through}, but never received ${left}`,
        through,
      );
    last = Math.max(last, through);
  }
  return null;
}

interface Wanted {
  readonly revision: number;
  readonly changes: readonly Item[];
}

function wantedOf(
  { watch, since, parts }: WatchLog,
  { past }: Replayed,
  changeLog: ChangeLog,
): readonly Wanted[] {
  const { of, only = 'all' } = watch;
  const isWanted = ({ key, version }: Item): boolean =>
    isIn(key, of) && (only === 'all' || (version === 0) === (only === 'deletes'));
  const last = parts.reduce(
    (highest, { told, through }) =>
      told.reduce((most, { revision }) => Math.max(most, revision), Math.max(highest, through)),
    0,
  );
  return past
    .between(Math.max(since, changeLog.since), last)
    .map(({ revision, changes }) => ({ revision, changes: changes.filter(isWanted) }))
    .filter(({ changes }) => changes.length > 0);
}

function compare(
  told: readonly WatchEvent[],
  right: readonly Item[],
  { watch }: WatchLog,
  { past }: Replayed,
  revision: number,
): string | null {
  if (!areSame(right, told))
    return right.length === 0
      ? `${describeChanges(told)}, which it did not ask for or which did not happen`
      : `${describeChanges(told)}, but that revision really changed ${describeChanges(right)}`;
  for (const { key, previous } of told) {
    const before = watch.previous === true ? past.find(key, revision - 1) : null;
    if (isSame(before ?? undefined, previous ?? undefined)) continue;
    const [found, expected] = [previous, before].map((item) =>
      item === null ? 'nothing' : describeItem(item),
    );
    return `${key} from ${found ?? ''}, but its previous version was really ${expected ?? ''}`;
  }
  return null;
}

function by({ makers }: Replayed, revision: number): string {
  const source = makers.get(revision);
  if (source === undefined) return '';
  return 'lease' in source ? ` by the end of lease ${source.lease}` : ` by ${nameOf(source)}`;
}
