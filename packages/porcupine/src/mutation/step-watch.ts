import type { Illegal, Model } from '../model.ts';
import { copyState, hasSameContents, isObject } from './copy-state.ts';

/** Whether the model considers two states equal. Returns `undefined` if the model's `equal` throws. */
export function askEqual<S, I, O>(model: Model<S, I, O>, a: S, b: S): boolean | undefined {
  try {
    return model.equal === undefined ? Object.is(a, b) : model.equal(a, b);
  } catch {
    // `equal` may throw on a copy, because a copy lacks the private fields of a class.
    return undefined;
  }
}

/**
 * Runs the steps of a model, and records the first step that mutates the state that it is given.
 *
 * The model's own `equal` decides what counts as a change, so updating a cache in the state does not count. The state
 * is compared with a copy made before the step, and with a twin, which is a second state that the model has built by
 * the same steps. Both are needed: only the twin has private fields, and only the copy is independent of an object that
 * all calls of `init` share. If the model has no `equal`, or `equal` works on neither of them, the contents of the
 * states are compared instead.
 */
export class StepWatch<S, I, O> {
  culprit: { readonly input: I; readonly output: O | undefined } | undefined;
  readonly #model: Model<S, I, O>;
  readonly #twins = new WeakMap<object, S>();

  constructor(model: Model<S, I, O>) {
    this.#model = model;
  }

  init(): S {
    return this.#pair(this.#model.init(), () => this.#model.init());
  }

  step(state: S, input: I, output: O | undefined): S | Illegal {
    const model = this.#model;
    if (!isObject(state))
      return this.#pair(model.step(state, input, output), () => model.step(state, input, output));
    const twin = this.#twins.get(state);
    const hasChanged = this.#remember(state, twin);
    const after = model.step(state, input, output);
    if (hasChanged()) this.culprit ??= { input, output };
    return twin === undefined ? after : this.#pair(after, () => model.step(twin, input, output));
  }

  /** Returns a function that tells whether the state has changed since this call. */
  #remember(state: S, twin: S | undefined): () => boolean {
    const model = this.#model;
    const hash = model.equal === undefined ? undefined : model.hash?.(state);
    const copy = copyState(state);
    const equals = (twin === undefined ? [copy] : [copy, twin]).filter((other) =>
      askEqual(model, state, other),
    );
    return () => {
      if (hash !== undefined && !Object.is(hash, model.hash?.(state))) return true;
      if (equals.length === 0) return !hasSameContents(state, copy);
      return equals.some((other) => askEqual(model, state, other) === false);
    };
  }

  #pair<T extends S | Illegal>(state: T, makeTwin: () => T): T {
    if (!isObject(state) || this.#model.equal === undefined || this.#twins.has(state)) return state;
    const twin = makeTwin();
    if (isObject(twin) && twin !== state) this.#twins.set(state, twin);
    return state;
  }
}
