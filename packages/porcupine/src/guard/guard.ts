// The search trusts a model, so a mistake in a user's model would change the verdict without any sign. A guard stands
// between the two at every step, and throws a `ModelError` for these mistakes:
//
// - `step` changes the state, input or output that it is given (watch.ts).
// - `step` returns something that cannot be a state (step-result.ts).
// - `step` refuses an output with something other than `ILLEGAL`, or an operation lacks its output (probe.ts).
//
// The built-in models need no guard.
import { ArgumentError, Mistake, ModelError } from '../errors.ts';
import { ILLEGAL } from '../model.ts';
import type { GuardedModel, Illegal, Model } from '../model.ts';
import { builtInModels } from '../models/built-in.ts';
import { counter } from '../models/counter/model.ts';
import { listAppend } from '../models/list-append/model.ts';
import { set } from '../models/set/model.ts';
import { isOptional } from '../operation.ts';
import type { Operation } from '../operation.ts';
import { missingResult, Probe } from './probe.ts';
import { expectNoPromise, expectState, isPromise } from './step-result.ts';
import { stepOf, Watch } from './watch.ts';

const BUILT_IN_STEPS: ReadonlySet<unknown> = new Set([...builtInModels.values()].map(stepOf));

/** What to record as the result of an operation of a built-in model, or `undefined` if it needs no result. */
function resultToRecord(step: object, f: string): string | undefined {
  if (f === 'cas' || f === 'contains') return 'true or false';
  if (f === 'dequeue' || f === 'pop') return 'the value, or null if there was none';
  if (f !== 'read') return undefined;
  if (step === stepOf(counter)) return 'the number, which is 0 for a missing key';
  const isList = step === stepOf(set) || step === stepOf(listAppend);
  return isList
    ? 'the array of values, which is empty for a missing key'
    : 'the value, or null for a missing key';
}

/**
 * Checks that the completed operations have their results, as far as that can be told without a step. An `acquire` or
 * `release` that completed without a result has succeeded, as in a history file, and is returned with the output `true`.
 *
 * @throws {ArgumentError}
 */
export function withResults<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
): readonly Operation<I, O>[] {
  const isBuiltIn = BUILT_IN_STEPS.has(stepOf(model));
  let completed: Operation<I, O>[] | undefined;
  for (const [i, operation] of operations.entries()) {
    const { id, input, output } = operation;
    if (isPromise(input) || isPromise(output))
      throw new ArgumentError(
        `the input or output of operation ${id} is a promise. Await it, and do not make readInput or readOutput async`,
      );
    if (!isBuiltIn || (output ?? null) !== null || isOptional(operation)) continue;
    const { f } = input as { readonly f: string };
    if (f === 'acquire' || f === 'release')
      (completed ??= [...operations])[i] = { ...operation, output: true as O };
    const result = output === undefined ? resultToRecord(stepOf(model), f) : undefined;
    if (result !== undefined)
      throw new ArgumentError(
        `operation ${id} (${f}) completed with the output undefined. ${missingResult(result)}`,
      );
  }
  return completed ?? operations;
}

export class Guard<S, I, O> {
  /** The model for the search. */
  readonly model: Model<S, I, O>;
  readonly #given: Model<S, I, O>;
  readonly #watch: Watch<S, I, O>;
  readonly #probe: Probe<S, I, O>;

  /** @param model may already have a guard, if the online checker derived it from a guarded model. */
  constructor(model: GuardedModel<S, I, O>) {
    this.#given = model;
    this.#watch = new Watch(model);
    this.#probe = new Probe(model, this.#watch);
    const isTrusted = BUILT_IN_STEPS.has(stepOf(model)) || model.guardedStep !== undefined;
    this.model = isTrusted ? model : this.#guarded();
  }

  /**
   * Call this before reporting that a whole history is valid.
   *
   * @throws {ModelError} if the model would have accepted any history.
   */
  confirmValid(): void {
    this.#probe.expectRefusal();
  }

  /** The functions are bound, because the model may be an instance of a class with private fields. */
  #guarded(): GuardedModel<S, I, O> {
    const given = this.#given;
    const { name, hints, fastPaths } = given;
    return {
      name,
      init: () => this.#init(),
      step: given.step.bind(given),
      guardedStep: (state, operation) => this.#step(state, operation),
      ...(given.equal && { equal: (a: S, b: S) => this.#unlessAsync('equal', given.equal!(a, b)) }),
      ...(given.hash && { hash: (state: S) => this.#unlessAsync('hash', given.hash!(state)) }),
      ...(given.describe && { describe: given.describe.bind(given) }),
      ...(given.describeState && { describeState: given.describeState.bind(given) }),
      ...(given.explain && { explain: given.explain.bind(given) }),
      ...(hints && { hints }),
      ...(fastPaths && { fastPaths }),
    };
  }

  #init(): S {
    const state = this.#watch.init();
    // An `equal` that is written like the argument of `sort` takes different states for the same, and so loses orders.
    if (this.#watch.compare(state, state) === 0) {
      const mistake = new Mistake('returned 0 for equal states', 'Return true or false');
      throw new ModelError(this.#given.name, 'equal', mistake);
    }
    return state;
  }

  #unlessAsync<T>(method: string, result: T): T {
    try {
      expectNoPromise(result);
      return result;
    } catch (cause) {
      throw new ModelError(this.#given.name, method, cause);
    }
  }

  #step(state: S, operation: Operation<I, O>): S | Illegal {
    const after = this.#watch.step(state, operation);
    // A step that refuses impossible outputs properly has not forgotten its `return` if it keeps the state `undefined`.
    const isKept = after === undefined && state === undefined && this.#probe.refusesIn([state], operation);
    if (after !== ILLEGAL && !isKept) expectState(after);
    this.#probe.examine(state, operation, after);
    return after;
  }
}

/** The error for a model that has answered the same steps in two ways. */
export function unrepeatable<S, I, O>(model: Model<S, I, O>): ModelError {
  const advice = 'It must not change the state that it is given, nor depend on anything but its arguments';
  return new ModelError(model.name, 'step', new Mistake('gave another answer when it was repeated', advice));
}
