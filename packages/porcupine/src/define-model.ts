import { Mistake } from './errors.ts';
import { expectNoPair } from './guard/probe.ts';
import { expectNoPromise, expectState, isPromise } from './guard/step-result.ts';
import { ILLEGAL } from './model.ts';
import { hashText } from './models/hash.ts';
import type { Illegal, Model } from './model.ts';

type Primitive = string | number | bigint | boolean | symbol | null | undefined;

/** A deeply read-only state. */
export type ReadonlyState<S> = S extends Primitive | ((...args: never[]) => unknown)
  ? S
  : S extends ReadonlyMap<infer K, infer V>
    ? ReadonlyMap<ReadonlyState<K>, ReadonlyState<V>>
    : S extends ReadonlySet<infer T>
      ? ReadonlySet<ReadonlyState<T>>
      : { readonly [K in keyof S]: ReadonlyState<S[K]> };

/** Requires `equal` in a model whose states are objects, because such states must be compared by their contents. */
type Comparison<S> = [S] extends [Primitive]
  ? unknown
  : Required<Pick<Model<ReadonlyState<S>, never, never>, 'equal'>>;

/** See {@link defineModel}. */
export type ModelDefinition<S, I, O> = Omit<Model<ReadonlyState<S>, I, O>, 'init'> & {
  init(): S;
} & Comparison<S>;

/**
 * Returns the model unchanged, but infers its types and enforces what the checker relies on: a step cannot mutate the
 * state that it is given, and a model whose states are objects must have `equal`.
 */
export function defineModel<S, I, O>(definition: ModelDefinition<S, I, O>): Model<ReadonlyState<S>, I, O> {
  return definition as Model<ReadonlyState<S>, I, O>;
}

/** The states that an object may be in, when its actual state is unknown. */
export type PossibleStates<S> = readonly S[];

/** A specification that allows several initial states, or several states after an operation. */
export interface NondeterministicModel<S, I, O> extends Omit<
  Model<S, I, O>,
  'init' | 'step' | 'describeState' | 'hints' | 'fastPaths' | 'explain'
> {
  /** All states in which the object may begin. */
  init(): readonly S[];
  /** All states that may follow. The list is empty if the output is impossible in this state. */
  step(state: S, input: I, output: O | undefined): readonly S[];
  /** Describes one state in a few words. */
  describeState?(state: S): string;
}

/**
 * Turns a nondeterministic model into an ordinary one by tracking all the states that the object may be in (the
 * power-set construction). An operation is legal if it is legal in at least one of those states.
 */
export function defineNondeterministicModel<S, I, O>(
  definition: NondeterministicModel<S, I, O>,
): Model<PossibleStates<S>, I, O> {
  const { name } = definition;
  const equalStates = (a: S, b: S): boolean => {
    const areEqual = definition.equal === undefined ? Object.is(a, b) : definition.equal(a, b);
    if (isPromise(areEqual)) throw new Mistake('called an async equal', 'Make equal synchronous');
    return areEqual;
  };
  const hashState =
    definition.hash?.bind(definition) ??
    (definition.equal === undefined ? (state: S) => hashText(String(state)) : () => 0);
  const has = (states: PossibleStates<S>, state: S) => states.some((other) => equalStates(other, state));
  const collect = (states: Iterable<S>): PossibleStates<S> => {
    const distinct: S[] = [];
    for (const state of states) if (!has(distinct, state)) distinct.push(state);
    return distinct;
  };
  const stepOne = (state: S, input: I, output: O | undefined): readonly S[] => {
    const after = expectList(definition.step(state, input, output));
    expectNoPair(after, state, (other) => definition.step(state, input, other as O));
    for (const next of after) {
      if (next === ILLEGAL) throw new Mistake('returned ILLEGAL as a state', LIST_RULE);
      expectState(next);
    }
    return after;
  };
  return {
    name,
    init: () => collect(expectList(definition.init())),
    step(states, input, output): PossibleStates<S> | Illegal {
      const after = collect(states.flatMap((state) => stepOne(state, input, output)));
      return after.length === 0 ? ILLEGAL : after;
    },
    equal: (a, b) => a.length === b.length && a.every((state) => has(b, state)),
    // Use a sum, so that the hash does not depend on the order of the states.
    hash: (states) => states.reduce((sum, state) => (sum + hashState(state)) | 0, states.length),
    ...(definition.partition === undefined ? {} : { partition: definition.partition.bind(definition) }),
    ...(definition.describe === undefined ? {} : { describe: definition.describe.bind(definition) }),
    describeState: (states) =>
      states.map((state) => definition.describeState?.(state) ?? String(state)).join(' or '),
  };
}

const LIST_RULE =
  'A nondeterministic model returns an array of states, which is empty if the output is impossible';

/** @throws {Mistake} */
function expectList<S>(states: readonly S[]): readonly S[] {
  const found: unknown = states;
  expectNoPromise(found);
  if (Array.isArray(found)) return states;
  throw new Mistake(found === undefined ? 'returned nothing' : 'returned no array', LIST_RULE);
}
