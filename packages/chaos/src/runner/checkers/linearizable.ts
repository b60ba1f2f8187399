import {
  ArgumentError,
  checkHistory,
  createChecker,
  HistoryError,
  readHistory,
  type Explanation,
  type HistoryCodec,
  type Model,
  type PartitionKey,
  type StreamChecker,
  type StreamPartition,
  type UnknownReason,
} from '@seaworthy/porcupine';

import { ChaosError } from '../../errors.ts';
import type { HistoryEvent, OperationEvent } from '../history/event.ts';
import type { Check, Checker, CheckerResult, CheckerViolation } from './checker.ts';

export const UNKNOWN_REASONS: Readonly<Record<UnknownReason, string>> = {
  time: 'the search ran out of time',
  memory: 'the search ran out of memory',
  aborted: 'the check was aborted',
  stopped: 'the search was stopped',
  'no-success': 'no operation succeeded',
};

export interface LinearizableOptions {
  /**
   * A history of up to this many events is searched as a whole, which gives the best explanation of a violation.
   * Default 200,000.
   */
  readonly windowEvents?: number;
}

/** If a history cannot be streamed, at most this many windows of it are held in memory. */
const MAX_WINDOWS = 5;
/**
 * Streaming is abandoned if it takes more processor time than `baseMs` plus `perEventMs` for each event. Elapsed time
 * would depend on how busy the nodes keep the machine.
 */
const STREAM_BUDGET = { baseMs: 3000, perEventMs: 0.25 };
/** The streaming checker starts half a window late. To catch up, it processes this many events for each new event. */
const CATCH_UP = 4;

/**
 * Checks that a history is linearizable with respect to a model of `@seaworthy/porcupine`. If the model has no
 * `readInput`, its input is `{ f, key, value }`. If it has no `readOutput`, its output is the value of the `ok` event.
 */
export function linearizable<State, Input, Output>(
  model: Model<State, Input, Output> & Partial<HistoryCodec<Input, Output>>,
  { windowEvents = 200_000 }: LinearizableOptions = {},
): Checker {
  const given = model as Partial<typeof model> | undefined;
  if (typeof given?.init !== 'function' || typeof given.step !== 'function' || typeof given.name !== 'string')
    throw new ChaosError('bad_arguments', 'linearizable: expected a model with a name, init() and step()');
  if (!(windowEvents >= 2))
    throw new ChaosError('bad_arguments', `windowEvents: expected at least 2, found ${windowEvents}`);
  const readable = withCodec(model);
  return {
    name: 'linearizable',
    model: model.name,
    start: ({ timeLimitMs = 120_000 } = {}) => new LinearizabilityCheck(readable, windowEvents, timeLimitMs),
  };
}

type ReadableModel = Model<unknown, unknown, unknown> & HistoryCodec<unknown, unknown>;

function withCodec(model: Model<unknown, unknown, unknown> & Partial<ReadableModel>): ReadableModel {
  // A complete model is returned unwrapped, because the streaming checker recognizes built-in models by object
  // identity.
  if (model.readInput !== undefined && model.readOutput !== undefined) return model as ReadableModel;
  const plain: HistoryCodec<unknown, unknown> = {
    readInput: ({ f, fields: { key, value = null } }) => ({ f, key, value }),
    readOutput: (_input, { fields: { value = null } }) => value,
  };
  return Object.create(model, {
    readInput: { value: (model.readInput ?? plain.readInput).bind(model) },
    readOutput: { value: (model.readOutput ?? plain.readOutput).bind(model) },
  }) as ReadableModel;
}

/**
 * Holds a window of the latest events. As long as the window contains the whole history, a search over that history
 * decides the verdict. Once events have been dropped, the streaming checker decides.
 */
class LinearizabilityCheck implements Check {
  readonly #model: ReadableModel;
  readonly #windowEvents: number;
  readonly #timeLimitMs: number;
  readonly #window: OperationEvent[] = [];
  readonly #streamed: CheckerViolation[] = [];
  /** Undefined if this history cannot be streamed. */
  #stream: StreamChecker | undefined;
  /** How many events of the window the streaming checker has taken. */
  #taken = 0;
  #streamMs = 0;
  #operations = 0;
  #hasDroppedStart = false;
  #hasDroppedEnd = false;

  constructor(model: ReadableModel, windowEvents: number, timeLimitMs: number) {
    this.#model = model;
    this.#windowEvents = windowEvents;
    this.#timeLimitMs = timeLimitMs;
    const onInvalid = (partition: StreamPartition): void =>
      void this.#streamed.push(this.#explain(partition));
    this.#stream = createChecker(model, { timeLimit: timeLimitMs, contextKeys: 256, onInvalid });
  }

  observe(event: HistoryEvent): void {
    if (event.process === 'nemesis') return;
    if (event.type === 'invoke') this.#operations++;
    this.#hasDroppedEnd ||= this.#window.length >= MAX_WINDOWS * this.#windowEvents;
    if (this.#hasDroppedEnd) return;
    if (this.#window.length === this.#windowEvents) this.#slide();
    this.#window.push(event);
    if (this.#window.length > this.#windowEvents / 2) this.#feed(CATCH_UP);
  }

  isViolated(): boolean {
    this.#feed(Infinity);
    return this.#streamed.length > 0;
  }

  finish(): CheckerResult {
    const counts = { operations: this.#operations };
    if (this.#stream !== undefined && this.#hasDroppedStart) {
      this.#feed(Infinity);
      return { ...verdictOf(this.#stream.finish()), violations: this.#streamed, counts };
    }
    const result = this.#search(this.#window, this.#timeLimitMs);
    if (result.verdict === 'unknown' && this.#streamed.length > 0)
      return { verdict: 'invalid', violations: this.#streamed, counts };
    if (result.verdict !== 'valid' || !this.#hasDroppedEnd) return { ...result, counts };
    const reason = `this history cannot be checked as a stream, and only its first ${this.#window.length} events fit into memory`;
    return { verdict: 'unknown', violations: [], counts, reason };
  }

  /**
   * Drops the older half of the window. If the streaming checker turns out to hold a large share of the operations in
   * memory anyway, streaming is abandoned and nothing is dropped.
   */
  #slide(): void {
    this.#feed(Infinity);
    if (!this.#hasDroppedStart) {
      const waiting = this.#stream?.status().waiting.filter(({ hold }) => hold === 'orders') ?? [];
      if (waiting.reduce((sum, { held }) => sum + held, 0) > this.#operations / 4) this.#stream = undefined;
    }
    if (this.#stream === undefined) return;
    this.#taken -= this.#window.splice(0, Math.ceil(this.#windowEvents / 2)).length;
    this.#hasDroppedStart = true;
  }

  #feed(most: number): void {
    for (let fed = 0; fed < most && this.#stream !== undefined && this.#taken < this.#window.length; fed++) {
      const start = process.threadCpuUsage();
      try {
        this.#stream.add(this.#window[this.#taken++]);
      } catch (error) {
        // Fall back to the search, which accepts some operations that the streaming checker refuses, such as the drain
        // of a queue. If the error has another cause, the search fails with the same error.
        if (this.#hasDroppedStart || !(error instanceof HistoryError || error instanceof ArgumentError))
          throw error;
        this.#stream = undefined;
      }
      const { user, system } = process.threadCpuUsage(start);
      this.#streamMs += (user + system) / 1000;
      const budgetMs = STREAM_BUDGET.baseMs + STREAM_BUDGET.perEventMs * this.#taken;
      if (!this.#hasDroppedStart && this.#streamMs > budgetMs) this.#stream = undefined;
    }
  }

  #search(events: readonly OperationEvent[], timeLimit: number): CheckerResult {
    const result = checkHistory(readHistory(events, this.#model), this.#model, { timeLimit });
    return {
      ...verdictOf(result),
      violations: result.partitions
        .flatMap(({ key, verdict, explanation }) =>
          verdict === 'invalid' && explanation !== undefined ? [toViolation(key, explanation)] : [],
        )
        .sort((a, b) => lastIndexOf(a) - lastIndexOf(b)),
    };
  }

  /**
   * The streaming checker remembers only a few operations. If the window still holds every event of the key, a search
   * gives a better explanation.
   */
  #explain({ key, operations, explanation, startingFrom }: StreamPartition): CheckerViolation {
    const events = this.#window.slice(0, this.#taken).filter((event) => event.key === key);
    const isWhole = events.filter(({ type }) => type === 'invoke').length === operations;
    if (isWhole && events[0]?.type === 'invoke') {
      const [searched] = this.#search(events, 1000).violations;
      if (searched !== undefined) return searched;
    }
    if (explanation === undefined)
      return { sentence: `the operations${key === null ? '' : ` on key ${key}`} cannot be ordered.` };
    const sentence = `${explanation.sentence} (earlier operations are no longer in memory; the state after them was ${startingFrom ?? 'the initial state'})`;
    return toViolation(key, { ...explanation, sentence });
  }
}

/** A history without a success counts as valid here, because the rules of a run say how many operations it needs. */
function verdictOf({
  verdict,
  reason,
}: Pick<StreamPartition, 'verdict' | 'reason'>): Pick<CheckerResult, 'verdict' | 'reason'> {
  if (reason === 'no-success') return { verdict: 'valid' };
  return { verdict, ...(reason === undefined ? {} : { reason: UNKNOWN_REASONS[reason] }) };
}

function toViolation(key: PartitionKey, { sentence, operations, minimal }: Explanation): CheckerViolation {
  return { ...(key === null ? {} : { key: String(key) }), sentence: `${sentence}.`, operations, minimal };
}

/** The verdict and the report show the first violation in the list, so it must be the earliest. */
function lastIndexOf({ operations = [] }: CheckerViolation): number {
  return operations.reduce((a, b) => Math.max(a, b), 0);
}
