import { ArgumentError } from '../errors.ts';
import { NO_DEPENDENCIES, NOTHING_COMMITTED, suspectMistakes } from './explain/mistakes.ts';
import { findAnomalies } from './find-anomalies.ts';
import { gapsOf, judgeLevels } from './judge-levels.ts';
import { impliesLevel, ISOLATION_LEVELS, parseIsolationLevel, strongestOf, weakestOf } from './levels.ts';
import type { IsolationLevel, IsolationLevelName } from './levels.ts';
import type { Anomaly, IsolationResult, IsolationStats, LevelStatus, TestMistake } from './result.ts';
import type { TransactionHistory } from './transaction-history.ts';
import { Outcome } from './transaction-table.ts';
import type { TransactionTable } from './transaction-table.ts';
import { analyze } from './versions/analysis.ts';

const VERDICTS = {
  proved: 'valid',
  'no-violation-found': 'valid',
  violated: 'invalid',
  unknown: 'unknown',
} as const satisfies Record<LevelStatus, IsolationResult['verdict']>;

/**
 * Checks whether a history of transactions satisfies an isolation level. The result also gives the status of every
 * other level. It depends only on the history, because the check has no time limit.
 *
 * @throws {ArgumentError} if there is no such level.
 */
export function checkIsolation(
  history: TransactionHistory,
  isolation: IsolationLevelName = 'strict-serializable',
): IsolationResult {
  const started = performance.now();
  const level = parseIsolationLevel(isolation);
  const table = (history as Partial<TransactionHistory> | undefined)?.table;
  if (table === undefined)
    throw new ArgumentError(
      'expected a history from readTransactions, parseTransactions or readTransactionStream',
    );
  const analysis = analyze(table);
  const found = findAnomalies(analysis);
  const levels = judgeLevels(analysis, found);
  const withStatus = (...statuses: LevelStatus[]): IsolationLevel[] =>
    ISOLATION_LEVELS.filter((name) => statuses.includes(levels[name]));
  const isForbidden = ({ violates }: Anomaly): boolean =>
    violates.some((weaker) => impliesLevel(level, weaker));
  const anomalies = found.anomalies.filter(isForbidden);
  const counts = countsOf(table);
  const { dependencies } = found.graph;
  const reason = levels[level] === 'unknown' ? gapsOf(table)(level) : undefined;

  function mistakes(): TestMistake[] {
    if (counts.ok === 0) return [NOTHING_COMMITTED];
    if (anomalies.length > 0) return suspectMistakes(analysis, anomalies, history.time);
    return dependencies === 0 ? [NO_DEPENDENCIES] : [];
  }

  return {
    verdict: VERDICTS[levels[level]],
    ...(reason === undefined ? {} : { reason }),
    proved: levels[level] === 'proved',
    model: table.model,
    isolation: level,
    levels,
    violated: weakestOf(withStatus('violated')),
    holds: strongestOf(withStatus('proved', 'no-violation-found')),
    anomalies,
    allowed: found.anomalies.filter((anomaly) => !isForbidden(anomaly)),
    mistakes: mistakes(),
    stats: { ...counts, dependencies, elapsed: performance.now() - started },
  };
}

function countsOf(table: TransactionTable): Omit<IsolationStats, 'dependencies' | 'elapsed'> {
  const count = (wanted: number): number =>
    table.outcome.view().reduce((sum, outcome) => (outcome === wanted ? sum + 1 : sum), 0);
  const [ok, fail, info] = [count(Outcome.ok), count(Outcome.fail), count(Outcome.info)];
  return { transactions: table.length, ok, fail, info, keys: table.keys.length };
}
