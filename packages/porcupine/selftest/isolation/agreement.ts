import { checkIsolation } from '../../src/isolation/check-isolation.ts';
import { Base, impliesLevel, ISOLATION_LEVELS, Order, partsOf } from '../../src/isolation/levels.ts';
import type { IsolationLevel } from '../../src/isolation/levels.ts';
import { readTransactions } from '../../src/isolation/read/read-transactions.ts';
import type { Anomaly, IsolationResult } from '../../src/isolation/result.ts';
import type { TransactionModel } from '../../src/isolation/transaction.ts';
import type { SeededHistory } from './histories.ts';
import { eventsOf } from './recorded.ts';
import type { Names } from './recorded.ts';
import { Reference } from './reference.ts';

/** The results for the histories of one model at one level. */
export interface Counts {
  /** The number of histories for which no execution exists at this level. */
  invalid: number;
  /** The number of invalid histories in which the checker found no violation. */
  missed: number;
  /** The number of histories for which an execution exists at this level. */
  valid: number;
  /** The number of valid histories that the checker did not prove valid. */
  unproved: number;
}

/**
 * The counts of what was compared for one model. A history is not counted at a level if it lacks the information that
 * the level needs.
 */
export class Tally {
  histories = 0;
  readonly levels = new Map(
    ISOLATION_LEVELS.map((level): [IsolationLevel, Counts] => [
      level,
      { invalid: 0, missed: 0, valid: 0, unproved: 0 },
    ]),
  );
  readonly anomalies = new Set<Anomaly['type']>();
}

/** The error for a history for which the checker's result is wrong. */
export class Disagreement extends Error {
  override readonly name = 'Disagreement';
  readonly what: string;

  constructor(history: SeededHistory, what: string) {
    const events = history.transactions.length > 10 ? [] : eventsOf(history);
    super(
      [
        `${history.model}, seed ${history.seed}: ${what}`,
        ...events.map((event) => JSON.stringify(event)),
      ].join('\n'),
    );
    this.what = what;
  }
}

const RENAMED: Names = {
  key: (key) => (key % 2 === 0 ? 1_000_000 - key : `k${key}`),
  value: (value, key) => (key % 3 === 0 ? `v${value}` : 3 - value),
  process: (process) => 100_000 - process,
};
const RENAME_EVERY = 3;

/**
 * Compares the checker's result for a small history with an exhaustive search, at every level.
 *
 * @throws {Disagreement}
 */
export function compare(history: SeededHistory, tally: Tally): void {
  const allowed = new Reference(history).levels();
  if (history.satisfies !== undefined && !allowed.has(history.satisfies))
    throw new Disagreement(history, `the reference refuses a database at ${history.satisfies}`);
  const { levels, anomalies, allowed: others } = judge(history, (level) => allowed.has(level));
  for (const [level, counts] of tally.levels) {
    const status = levels[level];
    if (status === 'unknown') continue;
    if (allowed.has(level)) {
      counts.valid += 1;
      if (status !== 'proved') counts.unproved += 1;
    } else if (status === 'proved') throw new Disagreement(history, `false proof of ${level}`);
    else {
      counts.invalid += 1;
      if (status !== 'violated') counts.missed += 1;
    }
  }
  for (const { type } of [...anomalies, ...others]) tally.anomalies.add(type);
  tally.histories += 1;
}

/**
 * Checks that no violation is reported at the level of the database that produced the history, which may have any size.
 *
 * @throws {Disagreement}
 */
export function compareWithDatabase(history: SeededHistory): void {
  const { satisfies } = history;
  judge(history, (level) => satisfies !== undefined && impliesLevel(satisfies, level));
}

/**
 * For each {@link Order}, the share of histories in which the checker may miss a violation or fail to prove validity.
 * `BY_CHANCE` more histories are tolerated as random variation.
 */
const LEFT_OPEN = { 'list-append': [0.003, 0.001, 0.001], 'rw-register': [0.025, 0.008, 0.003] } as const;
const BY_CHANCE = 5;

/**
 * Looks for a level, at snapshot isolation or above, at which the checker leaves more histories undecided than
 * `LEFT_OPEN` allows. Returns a description of the first such level.
 */
export function excessOf(model: TransactionModel, { levels }: Tally): string | undefined {
  for (const [level, { invalid, missed, valid, unproved }] of levels) {
    if (!impliesLevel(level, 'snapshot-isolation')) continue;
    const share = LEFT_OPEN[model][partsOf(level).order];
    if (missed > share * invalid + BY_CHANCE) return `missed ${missed} of ${invalid} violations of ${level}`;
    if (unproved > share * valid + BY_CHANCE) return `did not prove ${unproved} of ${valid} at ${level}`;
  }
  return undefined;
}

/**
 * Returns the checker's result, after verifying that the result is consistent and reports no violation of a level that
 * is known to hold.
 */
function judge(history: SeededHistory, holds: (level: IsolationLevel) => boolean): IsolationResult {
  const result = check(history, history.seed * 7);
  const complaint = faultOfLevels(history, result, holds) ?? faultOfAnomalies(result, holds);
  if (complaint !== undefined) throw new Disagreement(history, complaint);
  if (history.seed % RENAME_EVERY === 0) {
    const { levels } = check(history, history.seed * 7 + 3, RENAMED);
    const changed = ISOLATION_LEVELS.find((level) => levels[level] !== result.levels[level]);
    if (changed !== undefined)
      throw new Disagreement(history, `other names or another level asked for change ${changed}`);
  }
  return result;
}

function check(history: SeededHistory, turn: number, names?: Names): IsolationResult {
  const { model, hasCommitOrder } = history;
  const options = { model, ...(hasCommitOrder ? { commitOrder: 'commit', requireCommitOrder: false } : {}) };
  const events = eventsOf(history, names);
  try {
    return checkIsolation(
      readTransactions(events, options),
      ISOLATION_LEVELS[turn % ISOLATION_LEVELS.length],
    );
  } catch (error) {
    throw new Disagreement(history, `threw ${String(error)}`);
  }
}

/** Whether the checker promises to prove the level or to find a violation. */
function isExact(model: TransactionModel, level: IsolationLevel): boolean {
  const { base } = partsOf(level);
  if (model === 'rw-register') return base < Base.snapshotIsolation;
  return base !== Base.readUncommitted && base !== Base.snapshotIsolation;
}

function faultOfLevels(
  { model, transactions, detail }: SeededHistory,
  { levels, isolation, verdict, proved }: IsolationResult,
  holds: (level: IsolationLevel) => boolean,
): string | undefined {
  const known = { invocations: Order.realtime, processes: Order.session, completions: Order.none }[detail];
  const hasCommitted = transactions.some(({ outcome }) => outcome === 'ok');
  for (const level of ISOLATION_LEVELS) {
    const status = levels[level];
    const isKnown = hasCommitted && partsOf(level).order <= known;
    if (status === 'violated' && holds(level)) return `false alarm at ${level}`;
    if (status === (isKnown ? 'unknown' : 'proved')) return `${level} is ${status}`;
    if (isKnown && status === 'no-violation-found' && isExact(model, level)) return `${level} is left open`;
    for (const weaker of ISOLATION_LEVELS) {
      if (levels[weaker] === status || !impliesLevel(level, weaker)) continue;
      if (status === 'proved' || levels[weaker] === 'violated')
        return `${level} is ${status}, but ${weaker} is ${levels[weaker]}`;
    }
  }
  const status = levels[isolation];
  const expected = status === 'violated' ? 'invalid' : status === 'unknown' ? 'unknown' : 'valid';
  return verdict === expected && proved === (status === 'proved')
    ? undefined
    : `${isolation} is ${status}, but ${verdict}`;
}

function faultOfAnomalies(
  { levels, isolation, verdict, anomalies, allowed }: IsolationResult,
  holds: (level: IsolationLevel) => boolean,
): string | undefined {
  if ((verdict === 'invalid') !== anomalies.length > 0)
    return `${verdict} with ${anomalies.length} anomalies`;
  for (const anomaly of [...anomalies, ...allowed]) {
    const { type, violates, cycle = [], transactions } = anomaly;
    if (violates.length === 0 || violates.some((level) => holds(level) || levels[level] !== 'violated'))
      return `${type} does not violate ${violates.join(', ')}`;
    if (violates.some((level) => impliesLevel(isolation, level)) !== anomalies.includes(anomaly))
      return `${type} is listed wrongly for ${isolation}`;
    const isClosed = cycle.every(
      ({ from, to }, at) => from === transactions[at]?.id && to === cycle[(at + 1) % cycle.length]!.from,
    );
    if (!isClosed || new Set(cycle.map(({ from }) => from)).size < cycle.length)
      return `${type} is no simple cycle`;
  }
  return undefined;
}
