import { conclude } from '../conclusion.ts';
import { ArgumentError, HistoryError, ModelError } from '../errors.ts';
import { Guard, withResults } from '../guard/guard.ts';
import { HeapWatch } from '../heap-watch.ts';
import type { HistoryCodec } from '../history/history.ts';
import { Pairing } from '../history/pairing.ts';
import { builtInModels } from '../models/built-in.ts';
import { partitionBy } from '../model.ts';
import type { Model, PartitionKey } from '../model.ts';
import type { Operation } from '../operation.ts';
import type { UnknownReason, Verdict } from '../result.ts';
import type { FrontierMemory } from './frontier.ts';
import { KeyChecker } from './key-checker.ts';
import type { Hold, StreamPartition } from './key-checker.ts';
import { refuseUnknownOptions } from '../unknown-options.ts';

export interface StreamOptions {
  /**
   * The maximum number of configurations that are tracked for each key as events arrive. If a key has more, its
   * operations are held for a search at the end. The same happens if a key has so many operations of unknown outcome
   * that tracking takes too long. Default: 4,096.
   */
  readonly maxStates?: number;
  /**
   * The maximum number of operations in memory, for all keys together. Beyond it, the key that holds the most
   * operations in memory becomes `unknown` with the reason `memory`. Default: 1,000,000.
   */
  readonly maxHeld?: number;
  /** Roughly how many operations of each key are kept for explanations. Default: 64. */
  readonly context?: number;
  /** Only this many of the most recently used keys keep operations for explanations. Default: all keys. */
  readonly contextKeys?: number;
  /** Called for each key as soon as it is found invalid. */
  readonly onInvalid?: (partition: StreamPartition) => void;
  /** The time limit in milliseconds for the searches at the end. Default: no limit. */
  readonly timeLimit?: number;
  /**
   * The memory limit in bytes for a search at the end. It also limits the states that are tracked for all keys
   * together. Default: 512 MiB.
   */
  readonly memoryLimit?: number;
}

/** The progress of an online check, and what it holds in memory. */
export interface StreamStatus {
  /** Operations called so far. */
  readonly operations: number;
  /** The number of operations that are held in memory. */
  readonly held: number;
  /** The keys that cannot be settled yet, and why. */
  readonly waiting: readonly {
    readonly key: PartitionKey;
    readonly hold: Exclude<Hold, 'nothing'>;
    readonly held: number;
  }[];
  /** Keys found invalid. */
  readonly invalid: readonly StreamPartition[];
}

export interface StreamResult {
  readonly verdict: Verdict;
  /** Why there is no verdict. Present only if the verdict is `unknown`. */
  readonly reason?: UnknownReason;
  readonly partitions: readonly StreamPartition[];
  readonly operations: number;
}

/** Checks a history while its events arrive. */
export interface StreamChecker {
  /**
   * Adds the next event, as an object with the fields of the JSON Lines format.
   *
   * @throws {HistoryError} whose `line` is the number of the event, from 1.
   * @throws {ModelError} if a function of the model throws or breaks the rules for models, now or in an earlier call.
   */
  add(event: unknown): void;
  status(): StreamStatus;
  /**
   * Returns the verdict for all events so far. Operations that are still open count as having an unknown outcome.
   *
   * @throws {ModelError} if a function of the model throws or breaks the rules for models, now or in an earlier call.
   */
  finish(): StreamResult;
}

/**
 * Starts a check of events that arrive one by one. The checker drops operations once they are settled. For each key it
 * keeps only the states that the operations so far can have produced, the operations of unknown outcome, and a few
 * operations for explanations. It has to hold more if an operation stays open or too many orders are possible, and
 * {@link StreamChecker.status} reports when that happens.
 *
 * The model's `partition` must put each operation into exactly one partition, regardless of the other operations.
 *
 * @throws {ArgumentError} if the options are invalid.
 */
export function createChecker<S, I, O>(
  model: Model<S, I, O> & HistoryCodec<I, O>,
  options: StreamOptions = {},
): StreamChecker {
  refuseUnknownOptions('createChecker', options, {
    maxStates: true,
    maxHeld: true,
    context: true,
    contextKeys: true,
    onInvalid: true,
    timeLimit: true,
    memoryLimit: true,
  });
  return new Checker(model, settle(options));
}

type Settings = Required<Omit<StreamOptions, 'onInvalid'>> & Pick<StreamOptions, 'onInvalid'>;

function settle(options: StreamOptions): Settings {
  const settings = {
    maxStates: 4_096,
    maxHeld: 1_000_000,
    context: 64,
    contextKeys: Infinity,
    timeLimit: Infinity,
    memoryLimit: 512 * 1024 * 1024,
    ...options,
  };
  for (const name of [
    'maxStates',
    'maxHeld',
    'context',
    'contextKeys',
    'timeLimit',
    'memoryLimit',
  ] as const) {
    if (!(settings[name] >= 0))
      throw new ArgumentError(`expected ${name} to be 0 or more, found ${settings[name]}`);
  }
  return settings;
}

/** If fewer operations than this are in memory, the checker is not considered the cause of a full heap. */
const MANY_HELD = 10_000;

class Checker<S, I, O> implements StreamChecker {
  readonly #model: Model<S, I, O> & HistoryCodec<I, O>;
  readonly #guard: Guard<S, I, O>;
  readonly #isBuiltIn: boolean;
  readonly #settings: Settings;
  readonly #pairing: Pairing<I, O>;
  readonly #keys = new Map<PartitionKey, KeyChecker<S, I, O>>();
  /** The keys that keep operations for explanations, the least recently used first. */
  readonly #recent = new Set<KeyChecker<S, I, O>>();
  readonly #invalid: StreamPartition[] = [];
  readonly #memory: FrontierMemory;
  /** The error after which the keys can no longer be trusted. */
  #failure: ModelError | ArgumentError | undefined;
  #hasSuccess = false;
  #isOver = false;
  #line = 0;
  #operations = 0;
  #held = 0;

  constructor(model: Model<S, I, O> & HistoryCodec<I, O>, settings: Settings) {
    this.#model = model;
    this.#guard = new Guard(model);
    this.#isBuiltIn = builtInModels.get(model.name) === model;
    this.#settings = settings;
    // The growth of the heap does not show how much memory the checker uses, because the program that produces the
    // events also allocates.
    this.#memory = { freeBytes: settings.memoryLimit, heap: new HeapWatch() };
    this.#pairing = new Pairing(model);
  }

  add(event: unknown): void {
    if (this.#isOver) throw new ArgumentError('expected no event after the end of the check');
    this.#unlessFailed(() => this.#add(event));
  }

  #unlessFailed<T>(work: () => T): T {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      return work();
    } catch (error) {
      if (error instanceof ModelError || error instanceof ArgumentError) this.#failure = error;
      throw error;
    }
  }

  #add(event: unknown): void {
    const recorded = this.#pairing.add({ line: ++this.#line, value: event });
    if (recorded.type === 'nemesis') return;
    const { type, operation } = recorded;
    if (type === 'ok') operation.output = withResults(this.#model, [operation])[0]!.output;
    this.#hasSuccess ||= type === 'ok';
    const checker = this.#checkerOf(operation);
    const heldBefore = checker.held;
    const known = checker.finding;
    if (type === 'invoke') {
      if ((this.#model.expand?.([operation], 0) ?? [operation])[0] !== operation) {
        const expected = 'operations that take effect at a single point, which online checking requires';
        throw new HistoryError(
          'UNKNOWN_FUNCTION',
          this.#line,
          expected,
          'an operation that takes several steps',
        );
      }
      this.#operations += 1;
      checker.call(operation);
    } else checker.resolve(operation, type);
    this.#held += checker.held - heldBefore;
    if (known === undefined) this.#tell(checker.finding);
    if (type !== 'invoke' && this.#settings.contextKeys !== Infinity) this.#keepContextOf(checker);
    while (this.#held > this.#settings.maxHeld) this.#makeRoom();
    if (this.#held > MANY_HELD && this.#memory.heap.poll()) this.#makeRoom();
  }

  status(): StreamStatus {
    const waiting = [...this.#keys.values()].flatMap(({ key, hold, held }) =>
      hold === 'nothing' ? [] : [{ key, hold, held }],
    );
    return { operations: this.#operations, held: this.#held, waiting, invalid: [...this.#invalid] };
  }

  finish(): StreamResult {
    this.#isOver = true;
    return this.#unlessFailed(() => this.#finish());
  }

  #finish(): StreamResult {
    const { timeLimit, memoryLimit } = this.#settings;
    const deadline = performance.now() + timeLimit;
    const partitions = [...this.#keys.values()].map((checker) => {
      const known = checker.finding;
      const found = checker.finish({ timeLimit: Math.max(0, deadline - performance.now()), memoryLimit });
      if (known === undefined) this.#tell(found);
      return found;
    });
    if (partitions.every(({ verdict }) => verdict === 'valid')) this.#guard.confirmValid();
    return { ...conclude(partitions, this.#hasSuccess), partitions, operations: this.#operations };
  }

  #checkerOf(operation: Operation<I, O>): KeyChecker<S, I, O> {
    const key = this.#keyOf(operation);
    let checker = this.#keys.get(key);
    if (checker === undefined) {
      checker = new KeyChecker(this.#guard.model, key, this.#settings, this.#memory);
      this.#keys.set(key, checker);
    }
    return checker;
  }

  #keyOf(operation: Operation<I, O>): PartitionKey {
    // Some built-in models split keys further, based on facts that are known only at the end of the history.
    if (this.#isBuiltIn) return (operation.input as { readonly key: PartitionKey }).key;
    const parts = partitionBy(this.#model, [operation]);
    const [part] = parts;
    if (part !== undefined && parts.length === 1) return part.key;
    throw new ArgumentError(`expected model ${this.#model.name} to put an operation into one partition`);
  }

  #tell(finding: StreamPartition | undefined): void {
    if (finding?.verdict !== 'invalid') return;
    this.#invalid.push(finding);
    this.#settings.onInvalid?.(finding);
  }

  #keepContextOf(checker: KeyChecker<S, I, O>): void {
    this.#recent.delete(checker);
    this.#recent.add(checker);
    if (this.#recent.size <= this.#settings.contextKeys) return;
    const [oldest] = this.#recent;
    this.#recent.delete(oldest!);
    this.#held -= oldest!.held;
    oldest!.dropContext();
    this.#held += oldest!.held;
  }

  #makeRoom(): void {
    const [most] = [...this.#keys.values()].sort((a, b) => b.held - a.held);
    this.#held -= most!.held;
    most!.abandon();
  }
}
