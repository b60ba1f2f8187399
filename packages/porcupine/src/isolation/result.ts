import type { Verdict } from '../result.ts';
import type { IsolationLevel } from './levels.ts';
import type { Scalar, Transaction, TransactionModel } from './transaction.ts';

/** A kind of dependency cycle, named as in Elle. */
export type CycleType = 'G0' | 'G1c' | 'G-single-item' | 'G-nonadjacent-item' | 'G2-item';

/** A kind of anomaly. Kinds that Elle also reports have the same name as in Elle. */
export type AnomalyType =
  | `${CycleType}${'' | '-process' | '-realtime'}`
  | 'cyclic-versions'
  | 'G1a'
  | 'G1b'
  | 'dirty-update'
  | 'duplicate-elements'
  | 'future-read'
  | 'garbage-read'
  | 'incompatible-order'
  | 'internal'
  | 'lost-update';

/** One edge of a cycle: why a transaction must come before another. */
export interface Dependency {
  /** The ids of the two transactions. */
  readonly from: number;
  readonly to: number;
  /**
   * - `ww`: `to` wrote a later version than `from` wrote.
   * - `wr`: `to` read what `from` wrote.
   * - `rw`: `to` wrote a later version than `from` read.
   * - `process`: `to` came after `from` in the same session.
   * - `realtime`: `to` began after `from` had completed.
   */
  readonly type: 'ww' | 'wr' | 'rw' | 'process' | 'realtime';
  /** The key, for edges of the types `ww`, `wr` and `rw`. */
  readonly key?: Scalar;
  /** The reason, with keys and values. */
  readonly sentence: string;
}

/** An example of something that a level forbids. */
export interface Anomaly {
  readonly type: AnomalyType;
  /** Its common name, such as `write skew`. */
  readonly name: string;
  /** The weakest levels that forbid this example. Every level that implies one of them forbids it too. */
  readonly violates: readonly IsolationLevel[];
  /** What happened. */
  readonly sentence: string;
  /** The transactions of the cycle in order, followed by all other transactions that the sentences mention. */
  readonly transactions: readonly Transaction[];
  /**
   * The edges of the cycle. Each edge ends where the next begins, and the last edge ends where the first begins.
   * Missing if the anomaly is not a cycle.
   */
  readonly cycle?: readonly Dependency[];
  /** The key involved. Missing if the anomaly is a cycle. */
  readonly key?: Scalar;
  /** How often this kind of anomaly occurs in the history. Cycles are not counted. */
  readonly count?: number;
}

/** A sign that the test is at fault, and not the database. */
export interface TestMistake {
  readonly type:
    'key-not-empty' | 'timeout-as-fail' | 'lines-out-of-order' | 'nothing-committed' | 'no-dependencies';
  readonly sentence: string;
}

/**
 * What is known about one level:
 * - `proved`: some execution at this level produces the history.
 * - `no-violation-found`: the history does not determine the order of some writes, and the checker found neither an
 * anomaly nor such an execution.
 * - `violated`: the history has an anomaly that the level forbids.
 * - `unknown`: the history lacks information that the level depends on.
 */
export type LevelStatus = 'proved' | 'no-violation-found' | 'violated' | 'unknown';

export interface IsolationStats {
  readonly transactions: number;
  /** The number of transactions with each outcome. */
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
  readonly keys: number;
  /** Edges of the types `ww`, `wr` and `rw`. */
  readonly dependencies: number;
  /** The duration of the check in milliseconds, excluding the time to read the history. */
  readonly elapsed: number;
}

export interface IsolationResult {
  /** Whether the history satisfies {@link IsolationResult.isolation}. */
  readonly verdict: Verdict;
  /**
   * Why the verdict is `unknown`: no transaction is `ok`, or the history lacks the processes or invocations that the
   * level needs.
   */
  readonly reason?: 'nothing-committed' | 'no-processes' | 'no-invocations';
  /**
   * Whether a `valid` verdict is proved. If it is not, `valid` means only that no violation was found. Always false for
   * the other verdicts.
   */
  readonly proved: boolean;
  readonly model: TransactionModel;
  readonly isolation: IsolationLevel;
  readonly levels: Readonly<Record<IsolationLevel, LevelStatus>>;
  /** The weakest levels that are violated. */
  readonly violated: readonly IsolationLevel[];
  /** The strongest levels that are proved or have no violation. */
  readonly holds: readonly IsolationLevel[];
  /** For each kind of anomaly that the level forbids, the shortest example that was found. */
  readonly anomalies: readonly Anomaly[];
  /** Examples of the kinds of anomaly that this level allows but another level forbids. */
  readonly allowed: readonly Anomaly[];
  readonly mistakes: readonly TestMistake[];
  readonly stats: IsolationStats;
}
