import type { Model } from '../../src/model.ts';
import type { Rng } from '../../src/rng.test.support.ts';
import type { Value } from '../../src/values/cell.ts';

/** The random sources from which a client builds its requests. */
export interface Draw {
  readonly rng: Rng;
  readonly key: string | null;
  readonly process: number;
  /**
   * A number from 0 to 1 that is the same for a whole history. It biases the clients' choices throughout that history.
   */
  readonly habit: number;
  /**
   * Returns a value to write. In some histories it is always a new number, and in others it is one of a few numbers.
   */
  readonly fresh: () => number;
  /** Returns a value that may have been written. */
  readonly seen: () => number;
}

/**
 * A second, deliberately simple implementation of an object. It shares only the types of inputs and outputs with the
 * model that it is compared with. States are never mutated.
 */
export interface Spec<S, I, O> {
  /** The name of the model, together with anything that is special about its clients. */
  readonly name: string;
  // The model's state type is unrelated to `S`, because the checker keeps its own states.
  // eslint-disable-next-line @typescript-eslint/no-explicit-any
  readonly model: Model<any, I, O>;
  readonly initial: S;
  /** The state after the request, and the full answer to it. */
  apply(state: S, input: I): readonly [after: S, answer: O];
  /** Whether a client that received `answer` may have recorded `recorded`. */
  agrees(answer: O, recorded: O): boolean;
  /** Chooses a client's next request to an object in this state. */
  ask(draw: Draw, state: S): I;
  /** The part of the answer that a client records. */
  record(answer: O, rng: Rng): O;
  /** A made-up result, which may happen to be correct. */
  lie(draw: Draw, input: I, recorded: O): O;
}

export function sameList(a: readonly Value[], b: readonly Value[]): boolean {
  return a.length === b.length && a.every((value, i) => value === b[i]);
}

/** A list with a mistake in it. */
export function spoilList(list: readonly Value[], { rng, seen }: Draw): Value[] {
  const at = rng.below(list.length + 1);
  if (rng.chance(0.3)) return list.slice(0, at);
  if (rng.chance(0.4)) return [...list.slice(0, at), ...list.slice(at).reverse()];
  return [...list.slice(0, at), seen(), ...list.slice(at + rng.below(2))];
}
