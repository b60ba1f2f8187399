// The search trusts a model, so a mistake in a user's model would change the verdict without any sign. A guard stands
// between the two, and throws a `ModelError` for three kinds of mistake:
//
// - `step` returns something that is no state (step-result.ts). Every step is tested for this.
// - An operation completed without an output, although `step` looks at that output. `undefined` means "unknown" to a
//   model, so such a read would fit every state.
// - `step` changes the state that it is given. The search backtracks to earlier states, and would miss or invent orders.
//
// To see a change, the guard takes a snapshot before the step (snapshot.ts). That takes time in proportion to the size
// of the state, so the guard has a budget, which covers all steps of a short search and a sample of a long one. If steps
// went unwatched, the guard confirms the verdict. It replays the order of a valid partition, which proves that the order
// is legal, and repeats the search of an invalid one for a limited time with every step watched.
//
// The model's `equal` decides what counts as a change, so that a state may hold a cache. The built-in models need no
// guard.
import { ArgumentError, Mistake, ModelError } from '../errors.ts';
import { describeOperation } from '../explain/describe.ts';
import { ILLEGAL, stepModel } from '../model.ts';
import type { GuardedModel, Illegal, Model } from '../model.ts';
import { builtInModels } from '../models/built-in.ts';
import { isOptional } from '../operation.ts';
import type { Operation } from '../operation.ts';
import type { Settings } from '../options.ts';
import { MemoryExhausted } from '../memory-exhausted.ts';
import { MemoryBudget } from '../search/memory.ts';
import { problemOf } from '../search/problem.ts';
import { Search } from '../search/search.ts';
import { isInstance, isObject, Snapshot } from './snapshot.ts';
import { expectFalseAsState, expectNoPromise, expectState } from './step-result.ts';

/** The budget, in values of snapshots: what a guard starts with, and what each operation and each step add. */
const BUDGET = { start: 200_000, operation: 64, step: 1 };
/** The cost of a twin, whose size cannot be seen. */
const TWIN_COST = 256;
/** The number of steps between two pauses while a verdict is confirmed. It is small because each step may take a snapshot. */
const TURN = 16;
/** An output that no operation can have had. */
const NO_OUTPUT = Object.freeze({});

/**
 * The steps that were caught changing a state. If `init` always returns the same object, the change is permanent, and a
 * second check would not see it: adding 1 to a set that already contains 1 changes nothing.
 */
const CAUGHT = new WeakMap<object, Mistake>();

/** The function `step` identifies a model, also in a variant such as `{ ...kv, name: 'cache' }`. */
function stepOf(model: { readonly step: object }): object {
  return model.step;
}

const BUILT_IN_STEPS: ReadonlySet<unknown> = new Set([...builtInModels.values()].map(stepOf));
/** The operations of the built-in models whose result need not be recorded. */
const WITHOUT_RESULT: ReadonlySet<unknown> = new Set([
  'write',
  'append',
  'delete',
  'add',
  'remove',
  'enqueue',
  'push',
]);

/**
 * Refuses a completed operation of a built-in model that lacks its result. For other models, the guard does this.
 *
 * @throws {ArgumentError}
 */
export function expectResults<S, I, O>(model: Model<S, I, O>, operations: readonly Operation<I, O>[]): void {
  if (!BUILT_IN_STEPS.has(stepOf(model))) return;
  for (const operation of operations) {
    if (operation.output !== undefined || isOptional(operation)) continue;
    const { f } = operation.input as { readonly f: string };
    if (!WITHOUT_RESULT.has(f))
      throw new ArgumentError(
        `operation ${operation.id} (${f}) completed with the output undefined. ${USE_NULL}`,
      );
  }
}

const USE_NULL =
  'To the checker, undefined means that the outcome is unknown, which fits every state. Record the result, with null ' +
  'for a missing value, or give the operation return: Infinity if its outcome is unknown';

export class Guard<S, I, O> {
  /** The model for the search. */
  readonly model: Model<S, I, O>;
  readonly #given: Model<S, I, O>;
  readonly #origin: Model<S, I, O>;
  /** For a state with hidden contents, an equal state that was built by the same steps. */
  readonly #twins = new WeakMap<object, S>();
  readonly #withoutResult = new WeakSet<Operation<I, O>>();
  #budget = BUDGET.start;
  #hasSkipped = false;

  constructor(model: GuardedModel<S, I, O>) {
    this.#given = model;
    this.#origin = model.origin ?? model;
    this.model = BUILT_IN_STEPS.has(stepOf(model)) ? model : this.#guarded();
  }

  /** Raises the budget for this many operations. */
  admit(operations: number): void {
    this.#budget += operations * BUDGET.operation;
  }

  /**
   * Replays the order that the search found, if steps went unwatched.
   *
   * @throws {ModelError}
   */
  *confirmValid(operations: readonly Operation<I, O>[], order: readonly number[]): Generator<void, void> {
    if (!this.#hasSkipped) return;
    this.admit(order.length);
    const byId = new Map(operations.map((operation) => [operation.id, operation]));
    let state = this.model.init();
    for (const [i, id] of order.entries()) {
      const operation = byId.get(id)!;
      const after = stepModel(this.model, state, operation);
      if (after === ILLEGAL) throw unrepeatable(this.model, operation);
      state = after;
      if (i % TURN === 0) yield;
    }
  }

  /**
   * Repeats a search that found no order, if steps went unwatched.
   *
   * @param deadline a time on the clock `now`.
   * @throws {ModelError}
   */
  *confirmInvalid(
    operations: readonly Operation<I, O>[],
    { now, signal, memoryLimit }: Settings<I, O>,
    deadline: number,
  ): Generator<void, void> {
    if (!this.#hasSkipped) return;
    const budget = this.#budget;
    this.#budget = Infinity;
    let search: Search<S, I, O> | undefined;
    try {
      // A state may have a twin, which doubles the memory use, so the search gets half of the limit.
      search = new Search(problemOf(this.model, operations), new MemoryBudget(memoryLimit / 2));
      while (now() < deadline && signal?.aborted !== true && search.run(TURN) === 'paused') yield;
    } catch (error) {
      if (!(error instanceof MemoryExhausted)) throw error;
    } finally {
      search?.release();
      this.#budget = budget;
    }
  }

  /** The functions are bound, because the model may be an instance of a class with private fields. */
  #guarded(): GuardedModel<S, I, O> {
    const given = this.#given;
    const { name, hints, fastPaths } = given;
    return {
      name,
      init: () => this.#init(),
      step: given.step.bind(given),
      origin: this.#origin,
      guardedStep: (state, operation) => this.#step(state, operation),
      ...(given.equal && { equal: given.equal.bind(given) }),
      ...(given.hash && { hash: given.hash.bind(given) }),
      ...(given.describe && { describe: given.describe.bind(given) }),
      ...(given.describeState && { describeState: given.describeState.bind(given) }),
      ...(given.explain && { explain: given.explain.bind(given) }),
      ...(hints && { hints }),
      ...(fastPaths && { fastPaths }),
    };
  }

  #init(): S {
    const given = this.#given;
    const caught = CAUGHT.get(stepOf(this.#origin));
    if (caught !== undefined) throw new ModelError(given.name, 'step', caught);
    try {
      const state = given.init();
      expectNoPromise(state);
      if (given.equal !== undefined && isObject(state) && snapshotOf(state)?.isOpaque === true)
        this.#twins.set(state, given.init());
      return state;
    } catch (cause) {
      throw new ModelError(given.name, 'init', cause);
    }
  }

  #step(state: S, operation: Operation<I, O>): S | Illegal {
    const given = this.#given;
    const { input, output } = operation;
    const after = this.#watchedStep(state, operation);
    if (after === ILLEGAL) return after;
    if (after === false && typeof this.#origin.init() !== 'boolean')
      expectFalseAsState(state, input, () => given.step(state, input, undefined));
    if (output === undefined && !isOptional(operation) && !this.#withoutResult.has(operation)) {
      if (this.#looksAtOutput(state, input))
        throw new Mistake('needs the output, but got undefined', `The operation has completed. ${USE_NULL}`);
      this.#withoutResult.add(operation);
    }
    return after;
  }

  #plainStep(state: S, input: I, output: O | undefined): S | Illegal {
    const after = this.#given.step(state, input, output);
    if (after !== ILLEGAL) expectState(after, state, input, this.#given.equal !== undefined);
    return after;
  }

  #looksAtOutput(state: S, input: I): boolean {
    try {
      return this.#given.step(state, input, NO_OUTPUT as O) === ILLEGAL;
    } catch {
      return true;
    }
  }

  #watchedStep(state: S, { input, output }: Operation<I, O>): S | Illegal {
    const given = this.#given;
    if (this.#budget <= 0) {
      this.#budget += BUDGET.step;
      this.#hasSkipped ||= isObject(state);
      return this.#plainStep(state, input, output);
    }
    const before = isObject(state) ? snapshotOf(state) : undefined;
    this.#budget -= before?.size ?? 0;
    const twin = before?.isOpaque === true ? this.#twins.get(state as object) : undefined;
    const equalsTwin = twin !== undefined && this.#areEqual(state, twin) === true;
    const hash = before?.isOpaque === true ? given.hash?.(state) : undefined;
    const after = this.#plainStep(state, input, output);
    if (
      (before?.isIntact() === false && this.#areEqual(state, before.restore()) === false) ||
      (equalsTwin && this.#areEqual(state, twin) === false) ||
      (hash !== undefined && !Object.is(hash, given.hash?.(state)))
    ) {
      const mistake = new Mistake(
        `changed the state that it was given (${describeOperation(given, { input, output })})`,
        'The checker returns to earlier states, so step must return a new state, such as [...state, value]',
      );
      CAUGHT.set(stepOf(this.#origin), mistake);
      throw mistake;
    }
    if (given.equal === undefined || !isObject(after) || after === state) return after;
    if (before?.isOpaque === true || isInstance(after)) {
      this.#budget -= TWIN_COST;
      const next = given.step(equalsTwin ? twin : state, input, output);
      if (next !== ILLEGAL) this.#twins.set(after, next);
    }
    return after;
  }

  /** Returns `undefined` if the model's `equal` throws, as it may on a restored state without its private fields. */
  #areEqual(a: S, b: S): boolean | undefined {
    try {
      return this.#given.equal?.(a, b) ?? Object.is(a, b);
    } catch {
      return undefined;
    }
  }
}

/** Returns `undefined` for a state that cannot be inspected, such as one that holds a revoked proxy. */
function snapshotOf<S extends object>(state: S): Snapshot<S> | undefined {
  try {
    return new Snapshot(state);
  } catch {
    return undefined;
  }
}

/** The error for a model that has answered the same steps in two ways. */
export function unrepeatable<S, I, O>(model: Model<S, I, O>, operation?: Operation<I, O>): ModelError {
  const advice = 'It must not change the state that it is given, nor depend on anything but its arguments';
  return new ModelError(
    model.name,
    'step',
    new Mistake('gave another answer when it was repeated', advice),
    operation,
  );
}
