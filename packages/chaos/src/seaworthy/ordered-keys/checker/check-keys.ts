// Checks the workloads of ordered keys by means of the store's revisions, so no search is needed. A watch on all keys
// reports what each revision changed. The operations are replayed on a model and compared with that change log. The
// checks of real-time order, watches, compaction, leases and locks all build on this replay.
import type { HistoryEvent } from '../../../runner/history/event.ts';
import type { KeysResults } from '../../../runner/verdict/keys-results.ts';
import { GUARDED, SCOPE } from '../prefixes.ts';
import { changeLogOf } from './change-log.ts';
import { checkCompaction } from './compaction.ts';
import { checkLeases, type Clocks } from './leases.ts';
import { checkLocks } from './locks.ts';
import { keysOperationsIn, keyWritesIn, watchLogsIn, type WatchLog } from './operations.ts';
import { checkWithoutRevision, checkOrder, observationsIn } from './order.ts';
import { replay } from './replay.ts';
import { checkWatch } from './watches.ts';

export interface KeysCheckInput {
  readonly history: readonly HistoryEvent[];
  /** Logs of watchers that are not processes of the history. */
  readonly watchLogs?: readonly WatchLog[];
  readonly clocks: Clocks;
  /** Whether the store may compact without a client's request. Default false. */
  readonly mayHaveCompacted?: boolean;
}

/**
 * Checks operations on ordered keys against the change log that the watches on all keys reported. Null if the
 * history has no such operations.
 */
export function checkKeys(input: KeysCheckInput): KeysResults | null {
  return checkKeysIn(input.history, input);
}

/** Like {@link checkKeys}, for a history that need not be in memory. It is iterated twice. */
export function checkKeysIn(
  history: Iterable<HistoryEvent>,
  {
    watchLogs: others = [],
    clocks,
    mayHaveCompacted = false,
  }: Pick<KeysCheckInput, 'watchLogs' | 'clocks' | 'mayHaveCompacted'>,
): KeysResults | null {
  const operations = keysOperationsIn(history);
  if (operations.length === 0) return null;
  const writes = keyWritesIn(history);
  const watchLogs = [...watchLogsIn(operations), ...others];
  const changeLog = changeLogOf(watchLogs, SCOPE);
  const observations = observationsIn(operations, writes, watchLogs);
  const replayed = replay(operations, changeLog, observations);
  const violations = [...changeLog.violations, ...replayed.violations];
  // If the replay has found a contradiction, the other checks would only report it again.
  if (violations.length === 0) {
    violations.push(
      ...checkOrder(operations, writes, replayed, observations),
      ...checkWithoutRevision(operations, writes, replayed, observations, changeLog),
      ...watchLogs.flatMap((watchLog) => checkWatch(watchLog, replayed, changeLog) ?? []),
      ...(mayHaveCompacted || changeLog.through < changeLog.since
        ? []
        : checkCompaction(operations, changeLog.since - 1)),
      ...checkLeases(operations, replayed, observations, clocks, changeLog.through),
      ...checkLocks(operations, replayed, changeLog.through, GUARDED),
    );
  }
  const answered = operations.filter(({ outcome }) => outcome === 'ok');
  const { since, through } = changeLog;
  // Revision `since - 1` counts as covered, because none of the checked keys existed before the first watched revision.
  const unseen = answered.filter(({ answer }) => {
    const revision = answer?.did === 'txn' ? answer.revision : undefined;
    return revision !== undefined && (revision > through || revision < since - 1);
  });
  const reason =
    unseen.length === 0
      ? null
      : `${unseen.length} operations have revisions that no watch reported; the watches cover revisions ${since} to ${through}`;
  return {
    verdict: violations.length > 0 ? 'invalid' : reason === null ? 'valid' : 'unknown',
    ...(reason === null ? {} : { reason }),
    operations: answered.length,
    revisions: replayed.past.revisions.filter(({ changes }) => changes.length > 0).length,
    watches: watchLogs.length,
    leaseEnds: [...replayed.makers.values()].filter((source) => 'lease' in source).length,
    violations,
  };
}
