import {
  ArgumentError,
  checkIsolation,
  HistoryError,
  readTransactions,
  TransactionRecorder,
  type Anomaly,
  type IsolationLevel,
  type IsolationLevelName,
  type IsolationResult,
  type TransactionModel,
  type TransactionOptions,
} from '@seaworthy/porcupine';
import { impliesLevel, parseIsolationLevel, TRANSACTION_MODELS } from '@seaworthy/porcupine/internal';

import { ChaosError } from '../../errors.ts';
import { isOfKeys, type HistoryEvent, type OperationEvent } from '../history/event.ts';
import type { Json } from '../history/operation.ts';
import { definedOf } from '../../util/defined-of.ts';
import { showValue } from '../../util/show-value.ts';
import type { Check, Checker, CheckerResult, CheckerViolation } from './checker.ts';

export interface IsolationOptions {
  /** The `f` of the operations that are transactions. The checker ignores all other operations. Default `txn`. */
  readonly f?: string;
}

/**
 * A history is also checked during the run, until it has this many events. Checking a longer history would stall the
 * clients.
 */
const EARLY_EVENTS = 200_000;
/**
 * Each early check starts from the beginning of the history. The next check therefore waits until the history has grown
 * by the factor `EARLY_GROWTH`, or until `EARLY_NS_PER_EVENT` has passed for each event.
 */
const EARLY_GROWTH = 1.25;
const EARLY_NS_PER_EVENT = 150_000;

const NO_VALUE_READ =
  'no read returned a value, although writes were committed; the client must answer with the steps of the transaction, and fill in the value of each read';

/** Checks that transactions satisfy an isolation level. Their value is a list of steps, as in Elle. */
export function isolation(
  model: TransactionModel,
  level: IsolationLevelName = 'strict-serializable',
  { f = 'txn' }: IsolationOptions = {},
): Checker {
  if (!TRANSACTION_MODELS.includes(model))
    throw new ChaosError(
      'bad_arguments',
      `isolation: expected the model ${TRANSACTION_MODELS.join(' or ')}, found ${showValue(model)}`,
    );
  const parsed = levelOf(level);
  return { name: `${model} at ${parsed}`, start: () => new IsolationCheck(model, parsed, f) };
}

function levelOf(name: string): IsolationLevel {
  try {
    return parseIsolationLevel(name);
  } catch (cause) {
    if (!(cause instanceof ArgumentError)) throw cause;
    throw new ChaosError('bad_arguments', `isolation: ${cause.message}`, { cause });
  }
}

class IsolationCheck implements Check {
  readonly #options: TransactionOptions;
  readonly #level: IsolationLevel;
  readonly #f: string;
  readonly #recorder: TransactionRecorder;
  /** For each process, the number of its current session, and whether that session has committed anything. */
  readonly #sessions = new Map<number, { number: number; isUsed: boolean }>();
  /** The events so far, while they are checked early. */
  #events: object[] | undefined;
  #checked = { events: 0, time: 0 };
  #time = 0;
  #earlyViolation: CheckerResult | undefined;
  readonly #seen = { write: false, read: false, value: false };

  constructor(model: TransactionModel, level: IsolationLevel, f: string) {
    this.#options = { model, commitOrder: 'commit', requireCommitOrder: false };
    this.#level = level;
    this.#f = f;
    this.#recorder = new TransactionRecorder(this.#options);
    // There are no early checks at read uncommitted. At that level, a transaction whose write was seen may still abort,
    // which would invalidate a violation that was found early.
    if (impliesLevel(level, 'read-committed')) this.#events = [];
  }

  observe(event: HistoryEvent): void {
    if (event.process === 'nemesis' || event.f !== this.#f || isOfKeys(event)) return;
    const { index, type, key, value, error, commit } = event;
    this.#time = event.time;
    const own = { index, process: this.#sessionOf(event), type, key: key || null, value, error, commit };
    try {
      this.#recorder.add(own);
    } catch (cause) {
      if (!(cause instanceof HistoryError)) throw cause;
      // The line numbers in the error count only this checker's events, so they would mislead.
      const what = cause.message.replace(/^line \d+: /, '').replace(/ in line \d+ too$/, ' before');
      throw new Error(`the event with index ${index}: ${what}`, { cause });
    }
    if (this.#events !== undefined && this.#events.push(own) > EARLY_EVENTS) this.#events = undefined;
    if (type === 'ok' && !this.#seen.value && Array.isArray(value)) this.#noteSteps(value as Json[][]);
  }

  isViolated(): boolean {
    const events = this.#events;
    const { events: checked, time } = this.#checked;
    const isDue = this.#time > time + checked * EARLY_NS_PER_EVENT;
    if (events !== undefined && (isDue || events.length > checked * EARLY_GROWTH)) {
      this.#checked = { events: events.length, time: this.#time };
      const result = checkIsolation(readTransactions(events, this.#options), this.#level);
      if (result.verdict === 'invalid' && this.#seen.value) {
        this.#earlyViolation = toCheckerResult(result);
        this.#events = undefined;
      }
    }
    return this.#earlyViolation !== undefined;
  }

  finish(): CheckerResult {
    const result = toCheckerResult(checkIsolation(this.#recorder.end(), this.#level));
    const { write, read, value } = this.#seen;
    // If a client returns its operation without filling in the reads, the system would appear to lose every write.
    if (write && read && !value)
      return { verdict: 'unknown', violations: [], reason: NO_VALUE_READ, counts: result.counts ?? {} };
    return result.verdict === 'invalid' ? result : (this.#earlyViolation ?? result);
  }

  /** As in Jepsen, a session ends with an unknown outcome: the process gets a new connection, perhaps to another node. */
  #sessionOf({ process, type, final = false }: OperationEvent): number | string {
    const session = this.#sessions.get(process) ?? { number: 1, isUsed: false };
    const { number } = session;
    // A final operation moves to another node after any failure.
    const ends = session.isUsed && (type === 'info' || (final && type === 'fail'));
    this.#sessions.set(
      process,
      ends ? { number: number + 1, isUsed: false } : { number, isUsed: session.isUsed || type === 'ok' },
    );
    return number === 1 ? process : `${process} (session ${number})`;
  }

  #noteSteps(steps: readonly (readonly Json[])[]): void {
    for (const [f, , value = null] of steps) {
      if (f !== 'r') this.#seen.write = true;
      else if (value === null || (Array.isArray(value) && value.length === 0)) this.#seen.read = true;
      else this.#seen.value = true;
    }
  }
}

function toCheckerResult(result: IsolationResult): CheckerResult {
  const { isolation: level, levels, violated, holds, mistakes, stats } = result;
  const emptiness = mistakes.find(({ type }) => type === 'nothing-committed' || type === 'no-dependencies');
  const verdict = result.verdict === 'valid' && emptiness !== undefined ? 'unknown' : result.verdict;
  const reason = verdict === 'unknown' ? (emptiness?.sentence ?? result.reason) : undefined;
  const { transactions, ok: committed, keys, dependencies } = stats;
  return {
    verdict,
    violations: result.anomalies.map(toViolation),
    ...definedOf({ reason }),
    counts: { transactions, committed, keys, dependencies },
    allowed: result.allowed.map(toViolation),
    isolation: { level, proved: verdict === 'valid' && result.proved, levels, violated, holds, mistakes },
  };
}

function toViolation({
  type,
  name,
  violates,
  sentence,
  transactions,
  cycle,
  key,
}: Anomaly): CheckerViolation {
  return {
    type,
    name,
    violates,
    sentence,
    operations: transactions.map(({ id }) => id),
    ...definedOf({ cycle, key: key === undefined ? undefined : String(key) }),
  };
}
