import type { Found } from './find-anomalies.ts';
import { hasSchedule } from './graph/schedule.ts';
import { Base, impliesLevel, ISOLATION_LEVELS, Order, partsOf } from './levels.ts';
import type { IsolationLevel } from './levels.ts';
import type { IsolationResult, LevelStatus } from './result.ts';
import { NONE, Outcome } from './transaction-table.ts';
import type { TransactionTable } from './transaction-table.ts';
import type { Analysis } from './versions/analysis.ts';

/** Determines the status of each level, and tries to prove those that no anomaly violates. */
export function judgeLevels(analysis: Analysis, found: Found): Record<IsolationLevel, LevelStatus> {
  const gapOf = gapsOf(analysis.table);
  const violated = found.anomalies.flatMap(({ violates }) => violates);
  const isViolated = (level: IsolationLevel): boolean =>
    violated.some((weaker) => impliesLevel(level, weaker));
  const isCommitOrderUsed = found.exactUpTo !== undefined;
  const statuses = new Map<IsolationLevel, LevelStatus>();

  function isProved(level: IsolationLevel): boolean {
    const { base, order } = partsOf(level);
    // Repeatable read allows the same executions as serializable, which has already been tried.
    if (base === Base.repeatableRead) return false;
    if (base >= Base.snapshotIsolation)
      return isCommitOrderUsed && hasSchedule(analysis, found.graph, { base, order });
    // The rules for lists at read uncommitted use only the longest read of each key.
    if (base === Base.readUncommitted && analysis.lists !== undefined) return false;
    return base <= (found.exactUpTo ?? NONE);
  }

  function statusOf(level: IsolationLevel): LevelStatus {
    if (isViolated(level)) return 'violated';
    const stronger = [...statuses]
      .filter(([other]) => impliesLevel(other, level))
      .map(([, status]) => status);
    if (stronger.includes('proved')) return 'proved';
    if (gapOf(level) !== undefined)
      return stronger.includes('no-violation-found') ? 'no-violation-found' : 'unknown';
    return isProved(level) ? 'proved' : 'no-violation-found';
  }

  for (const level of ISOLATION_LEVELS.toReversed()) statuses.set(level, statusOf(level));
  return Object.fromEntries([...statuses].reverse()) as Record<IsolationLevel, LevelStatus>;
}

/** Returns a function that says what the history lacks for a verdict at a given level. */
export function gapsOf(table: TransactionTable): (level: IsolationLevel) => IsolationResult['reason'] {
  const outcomes = table.outcome.view();
  const lacks = (column: Int32Array | Float64Array): boolean =>
    outcomes.some((outcome, row) => outcome === Outcome.ok && column[row] === NONE);
  if (!outcomes.includes(Outcome.ok)) return () => 'nothing-committed';
  const [lacksProcesses, lacksInvocations] = [lacks(table.session.data), lacks(table.call.data)];
  return (level) => {
    const { base, order } = partsOf(level);
    if (order === Order.realtime && lacksInvocations) return 'no-invocations';
    // Real-time order includes session order, so most real-time levels need no processes. Causal levels still need
    // them, because at those levels a session makes a write visible and real time does not.
    return lacksProcesses && (order === Order.session || base === Base.causal) ? 'no-processes' : undefined;
  };
}
