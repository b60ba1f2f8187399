// To the search, everything that `step` returns is a state, unless it is `ILLEGAL`. A step that refuses an output in any
// other way, with `null` or `[false, state]` for example, therefore accepts every history. The shape of a result proves
// nothing, because any value can be a state. So the step is repeated with other outputs, to see how it behaves.
import { Mistake, ModelError } from '../errors.ts';
import { ILLEGAL } from '../model.ts';
import type { Illegal, Model } from '../model.ts';
import { isOptional } from '../operation.ts';
import type { Operation } from '../operation.ts';
import { areAlike, isObject } from './snapshot.ts';
import { isPromise } from './step-result.ts';
import type { Watch } from './watch.ts';

/** An output that no operation can have had. */
const IMPOSSIBLE = Object.freeze({});
/** An output of which every field is impossible. */
const IMPOSSIBLE_FIELDS = new Proxy(
  {},
  { get: (_, key) => (typeof key === 'string' ? IMPOSSIBLE : undefined) },
);
/** Outputs that operations often have. */
const COMMON: readonly unknown[] = [null, false, true, 0];
const THREW = Symbol('threw');

const ADVICE =
  'Return the next state, or ILLEGAL if the output is impossible. Every other value counts as a state. If this one ' +
  'really is a state, let step also return ILLEGAL for outputs that the operation can never have, such as {}';

export function missingResult(result: string): string {
  return (
    `To the checker, undefined means that the outcome is unknown, which fits every state. Record ${result}, ` +
    'or give the operation return: Infinity if its outcome is unknown'
  );
}

export class Probe<S, I, O> {
  readonly #model: Model<S, I, O>;
  readonly #watch: Watch<S, I, O>;
  /** The operations that have been probed while no step had returned `ILLEGAL`. */
  readonly #probed = new WeakSet<Operation<I, O>>();
  readonly #withoutResult = new WeakSet<Operation<I, O>>();
  /** The state in which the last of those operations was probed. */
  #previous: S | undefined;
  #hasRefused = false;
  /** The error to throw if no step ever returns `ILLEGAL`. */
  #suspicion: ModelError | undefined;

  constructor(model: Model<S, I, O>, watch: Watch<S, I, O>) {
    this.#model = model;
    this.#watch = watch;
  }

  /** @throws {Mistake} */
  examine(state: S, operation: Operation<I, O>, after: S | Illegal): void {
    if (this.#wrapsState(state, operation, after))
      throw new Mistake(
        'returned [ok, state]',
        'Return the next state alone, or ILLEGAL if the output is impossible',
      );
    if (after === ILLEGAL) this.#hasRefused = true;
    if (after === ILLEGAL || isOptional(operation)) return;
    if (operation.output === undefined && !this.#withoutResult.has(operation)) {
      const [result] = this.#try(state, operation, [after === state ? IMPOSSIBLE_FIELDS : IMPOSSIBLE]);
      if (result === ILLEGAL || result === THREW) {
        const advice = missingResult('the result, with null for a missing value');
        throw new Mistake('needs the output, but got undefined', `The operation has completed. ${advice}`);
      }
      this.#withoutResult.add(operation);
    }
    if (this.#isRefusal(state, operation, after))
      throw new Mistake(`returned ${show(after)} instead of ILLEGAL`, ADVICE);
    if (this.#hasRefused || this.#probed.has(operation)) return;
    this.#probed.add(operation);
    this.#lookForRefusal(state, operation, after);
  }

  /** @throws {ModelError} if `step` reacts to outputs, but has refused none, not even an impossible one. */
  expectRefusal(): void {
    if (!this.#hasRefused && this.#suspicion !== undefined) throw this.#suspicion;
  }

  /**
   * Whether `after` stands for a refusal, even if the model refuses other operations properly. It does if it is of
   * another type than the state, if impossible outputs lead to it while a fitting one keeps the type, and if the
   * operation is not refused elsewhere either. `null` says nothing about the type of later states.
   */
  #isRefusal(state: S, operation: Operation<I, O>, after: S): boolean {
    if (state === null || typeOf(after) === typeOf(state)) return false;
    const impossible = this.#try(state, operation, [IMPOSSIBLE, Number.NaN]);
    return (
      impossible.every((result) => areAlike(result, after)) &&
      this.#try(state, operation, [undefined, state]).some((result) => typeOf(result) === typeOf(state)) &&
      !this.refusesIn([state, after, this.#watch.init()], operation)
    );
  }

  /**
   * Whether the step accepts with `[true, state]`, even if it refuses with `ILLEGAL`. The pair shows when it holds a
   * value of the state's type. From `null`, it shows later: the step refuses the pair, or else wraps it once more.
   */
  #wrapsState(state: S, operation: Operation<I, O>, after: S | Illegal): boolean {
    const isWrapped =
      after === ILLEGAL
        ? isAccepted(state) &&
          this.#try(state, operation, [undefined, state]).some((one) => isAccepted(one) && one[1] === state)
        : isAccepted(after) &&
          (state ?? null) !== null &&
          typeOf(after[1]) === typeOf(state) &&
          !(Array.isArray(state) && typeof state[0] === 'boolean');
    return isWrapped && !holds(operation.input, true) && !areAlike(after, operation.output);
  }

  #lookForRefusal(state: S, operation: Operation<I, O>, after: S): void {
    const [impossible] = this.#try(state, operation, [IMPOSSIBLE]);
    if (this.#hasRefused) return;
    const reacts =
      this.#reactsToOutput(state, operation, after, impossible) || this.#failsInState(operation, after);
    this.#previous = state;
    if (!reacts && !this.#isFailedPair(after, operation.input)) {
      // Some operations are illegal whatever their output, such as a second acquire.
      if (this.#suspicion !== undefined) this.#try(after, operation, [operation.output]);
      return;
    }
    const result = impossible === THREW || impossible === ILLEGAL ? after : (impossible as S);
    if (this.refusesIn([after, result, this.#watch.init()], operation)) return;
    const deed = `never returned ILLEGAL, and returned ${show(result)} even for an impossible output`;
    this.#suspicion ??= new ModelError(this.#model.name, 'step', new Mistake(deed, ADVICE), operation);
  }

  #reactsToOutput(state: S, operation: Operation<I, O>, after: S, impossible: unknown): boolean {
    const [again, unknown, same, ...guessed] = this.#try(state, operation, [
      operation.output,
      undefined,
      state,
      ...COMMON,
      ...(Array.isArray(state) ? (state as unknown[]).slice(0, 1) : []),
    ]);
    // Results that differ for the same output, as closures do, can only be compared by the model.
    const isRepeatable = areAlike(again, after);
    const differ = (a: unknown, b: unknown): boolean =>
      a !== THREW &&
      b !== THREW &&
      !areAlike(a, b) &&
      (isRepeatable || this.#attempt(() => this.#model.equal?.(a as S, b as S)) === false);
    // A correct write may leave the state alone if its output says that it failed.
    const results = [impossible, unknown, same, ...guessed.filter((result) => !areAlike(result, state))];
    if (results.some((result) => differ(result, after))) return true;
    // An output that is wrong now, as that of a stale read, may have been right in an earlier state.
    return [this.#watch.init(), this.#previous ?? state].some((earlier) => {
      const [real, other] = this.#try(earlier, operation, [operation.output, IMPOSSIBLE]);
      return differ(real, other);
    });
  }

  /** A step that ignores its output, as that of a lock, may signal failure in one state and succeed in another. */
  #failsInState(operation: Operation<I, O>, after: S): boolean {
    if (after !== null && after !== false && !(after instanceof Error)) return false;
    const initial = this.#watch.init();
    if (typeOf(after) === typeOf(initial)) return false;
    return [initial, this.#previous ?? initial].some((earlier) => {
      const [result] = this.#try(earlier, operation, [operation.output]);
      return result !== THREW && typeOf(result) !== typeOf(after);
    });
  }

  /** A step that returns `[ok, state]` is given that pair as its next state, and may then find every output wrong. */
  #isFailedPair(after: S, input: I): boolean {
    return okOf(after) === false && okOf(this.#watch.init()) === undefined && !holds(input, false);
  }

  /** Whether the operation is illegal with some output in one of these states. */
  refusesIn(states: readonly S[], operation: Operation<I, O>): boolean {
    const outputs = [operation.output, IMPOSSIBLE, IMPOSSIBLE_FIELDS, ...COMMON];
    return states.some((state) => this.#try(state, operation, outputs).includes(ILLEGAL));
  }

  /** The results of the step with each of these outputs. */
  #try(state: S, operation: Operation<I, O>, outputs: readonly unknown[]): unknown[] {
    const results = this.#watch.during(state, operation, () =>
      outputs.map((output) => this.#attempt(() => this.#model.step(state, operation.input, output as O))),
    );
    this.#hasRefused ||= results.includes(ILLEGAL);
    return results;
  }

  /** A correct model may throw if it is given something that no history contains. */
  #attempt(call: () => unknown): unknown {
    try {
      const result = call();
      return isPromise(result) ? THREW : result;
    } catch {
      return THREW;
    }
  }
}

/**
 * Refuses `[ok, state]` from the step of a nondeterministic model. It differs from a list of two states in that the
 * boolean tells possible outputs from impossible ones.
 *
 * @throws {Mistake}
 */
export function expectNoPair(after: unknown, state: unknown, stepWith: (output: unknown) => unknown): void {
  if (okOf(after) === undefined) return;
  const okWith = (output: unknown): boolean | undefined => {
    try {
      return okOf(stepWith(output));
    } catch {
      return undefined;
    }
  };
  if (okWith(IMPOSSIBLE) === false && (okOf(after) === true || [undefined, state, ...COMMON].some(okWith)))
    throw new Mistake(
      'returned [ok, state]',
      'Return an array of states. It must be empty for outputs that the operation cannot have, such as {}',
    );
}

/** The first element of a pair that may be `[ok, state]`. */
function okOf(value: unknown): boolean | undefined {
  if (!Array.isArray(value) || value.length !== 2) return undefined;
  return typeof value[0] === 'boolean' && typeof value[1] !== 'boolean' ? value[0] : undefined;
}

function isAccepted(value: unknown): value is readonly [true, unknown] {
  return Array.isArray(value) && value.length === 2 && value[0] === true;
}

function holds(input: unknown, flag: boolean, depth = 3): boolean {
  if (!isObject(input)) return input === flag;
  return depth > 0 && Object.values(input).some((part) => holds(part, flag, depth - 1));
}

function typeOf(value: unknown): unknown {
  return isObject(value) ? Reflect.getPrototypeOf(value) : value === null ? 'null' : typeof value;
}

function show(value: unknown): string {
  if (okOf(value) !== undefined) return '[ok, state]';
  if (Array.isArray(value)) return 'an array';
  if (value instanceof Error) return 'an error';
  if (isObject(value)) return `{ ${Object.keys(value).slice(0, 4).join(', ')} }`;
  return typeof value === 'string' ? JSON.stringify(value.slice(0, 40)) : String(value);
}
