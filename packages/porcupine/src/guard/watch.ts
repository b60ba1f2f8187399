// The search backtracks to earlier states, so a step that changes its state makes it miss or invent orders. Every step
// is watched, at a cost in proportion to the size of its state. A sample would not do, even with a second search to
// confirm the verdict: a later step may undo the change, or the change may be to an object that the history supplied.
import { Mistake, ModelError } from '../errors.ts';
import { describeOperation } from '../explain/describe.ts';
import { ILLEGAL } from '../model.ts';
import type { Illegal, Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import { isInstance, isObject, Snapshot } from './snapshot.ts';
import { expectNoPromise, isPromise } from './step-result.ts';

/**
 * The steps that were caught changing a state. If `init` always returns the same object, the change is permanent, and a
 * second check would not see it: adding 1 to a set that already contains 1 changes nothing.
 */
const CAUGHT = new WeakMap<object, Mistake>();

/** The function `step` identifies a model, also in a variant such as `{ ...kv, name: 'cache' }`. */
export function stepOf(model: { readonly step: object }): object {
  return model.step;
}

export class Watch<S, I, O> {
  readonly #model: Model<S, I, O>;
  /** For a state with hidden contents, an equal state that was built by the same steps. */
  readonly #twins = new WeakMap<object, S>();
  /** The last snapshot, if it was still intact. Consecutive steps often start from the same state. */
  #last: Snapshot<S & object> | undefined;
  /** The operations that hold instances of classes. These may fill a cache when read, and no `equal` says what counts. */
  readonly #opaque = new WeakSet<Operation<I, O>>();

  constructor(model: Model<S, I, O>) {
    this.#model = model;
  }

  /** @throws {ModelError} */
  init(): S {
    const model = this.#model;
    const caught = CAUGHT.get(stepOf(model));
    if (caught !== undefined) throw new ModelError(model.name, 'step', caught);
    try {
      const state = model.init();
      expectNoPromise(state);
      if (!isObject(state) || snapshotOf(state)?.isOpaque !== true) return state;
      if (model.equal !== undefined) this.#twins.set(state, model.init());
      else if (new Snapshot(state).isBlank)
        throw new Mistake(
          'returned an object without visible fields, but the model has no equal',
          'Add an equal that compares the contents of two states',
        );
      return state;
    } catch (cause) {
      throw new ModelError(model.name, 'init', cause);
    }
  }

  /** @throws {Mistake} */
  step(state: S, operation: Operation<I, O>): S | Illegal {
    const model = this.#model;
    const { input, output } = operation;
    const twin = isObject(state) ? this.#twinOf(state) : undefined;
    const given = this.#snapshotOfOperation(operation);
    const after = this.during(state, operation, () => model.step(state, input, output));
    if (given?.isIntact() === false)
      throw new Mistake(
        'changed its input or output',
        'The checker tries an operation many times, so step must work on a copy, such as [...output].sort()',
      );
    if (model.equal === undefined || !isObject(after) || after === state) return after;
    if (twin !== undefined || (isInstance(after) && !isPromise(after))) {
      const next = model.step(twin ?? state, input, output);
      if (next !== ILLEGAL) this.#twins.set(after, next);
    }
    return after;
  }

  /**
   * Runs steps from the state. The model's `equal` decides what counts as a change, so that a state may hold a cache.
   *
   * @throws {Mistake}
   */
  during<T>(state: S, operation: Operation<I, O>, steps: () => T): T {
    if (!isObject(state)) return steps();
    const model = this.#model;
    const before = this.#last?.state === state ? this.#last : snapshotOf(state);
    const twin = this.#twinOf(state);
    const hash = before?.isOpaque === true ? model.hash?.(state) : undefined;
    const result = steps();
    this.#last = before?.isIntact() === true ? before : undefined;
    if (
      (before !== this.#last && this.#matters(state, before!.restore())) ||
      (twin !== undefined && this.compare(state, twin) === false) ||
      (typeof hash === 'number' && !Object.is(hash, model.hash?.(state)))
    ) {
      const mistake = new Mistake(
        `changed the state that it was given (${describeOperation(model, operation)})`,
        'The checker returns to earlier states, so step must return a new state, such as [...state, value]. ' +
          'If only a cache changed, keep the cache outside the state',
      );
      CAUGHT.set(stepOf(model), mistake);
      throw mistake;
    }
    return result;
  }

  #snapshotOfOperation(operation: Operation<I, O>): Snapshot<object> | undefined {
    const { input, output } = operation;
    if (!(isObject(input) || isObject(output)) || this.#opaque.has(operation)) return undefined;
    const snapshot = snapshotOf([input, output]);
    if (snapshot?.isOpaque === false) return snapshot;
    this.#opaque.add(operation);
    return undefined;
  }

  #twinOf(state: S & object): S | undefined {
    const twin = this.#twins.get(state);
    return twin !== undefined && this.compare(state, twin) === true ? twin : undefined;
  }

  /** An `equal` that cannot tell a map or set from an empty one, as with `JSON.stringify`, is no judge of a change. */
  #matters(state: S, before: S): boolean {
    if (this.compare(state, before) === false) return true;
    const empty = state instanceof Map ? new Map() : state instanceof Set ? new Set() : undefined;
    return [state, before].every((one) => empty !== undefined && this.compare(one, empty as S) === true);
  }

  /** Returns `undefined` if the model's `equal` throws, as it may on a restored state without its private fields. */
  compare(a: S, b: S): unknown {
    try {
      return this.#model.equal?.(a, b) ?? Object.is(a, b);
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
