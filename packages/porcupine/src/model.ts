import { ModelError } from './errors.ts';
import type { FastPath } from './fast/fast-path.ts';
import type { Operation } from './operation.ts';

/** What `step` returns if the operation cannot have that output in that state. */
export const ILLEGAL: unique symbol = Symbol.for('@seaworthy/porcupine.illegal');
export type Illegal = typeof ILLEGAL;

/** The name of a partition: a key of the store under test; `null` when there is only one. */
export type PartitionKey = string | number | null;

/** A group of operations that is independent of all other operations, and so can be checked on its own. */
export interface Partition<I, O> {
  readonly key: PartitionKey;
  readonly operations: readonly Operation<I, O>[];
}

/**
 * The sequential specification of an object: how it would behave if operations came one at a time.
 *
 * `S` is its state, `I` the input of an operation, and `O` the output. All functions must be pure, and must never
 * mutate a state. A state may be any value except `undefined` and a promise.
 */
export interface Model<S, I, O> {
  readonly name: string;

  /** The state before the first operation. */
  init(): S;

  /**
   * The state after an operation, or {@link ILLEGAL} if that output is impossible in that state. If the output is
   * `undefined`, it is unknown: return the state that results if the operation takes effect now.
   */
  step(state: S, input: I, output: O | undefined): S | Illegal;

  /** Whether two states are the same. Leave it out when states are primitives. */
  equal?(a: S, b: S): boolean;

  /**
   * Hashes a state to a 32-bit integer. Equal states must have equal hashes. If a model has `equal` but no `hash`, its
   * states are compared one by one.
   */
  hash?(state: S): number;

  /**
   * Splits a history into parts that can be checked on their own: the whole is linearizable if and only if
   * every part is (P-compositionality; Horn and Kroening 2015).
   */
  partition?(operations: readonly Operation<I, O>[]): readonly Partition<I, O>[];

  /** The operation in a few words, such as `write 7`. */
  describe?(input: I, output: O | undefined): string;

  /** The state in a few words. */
  describeState?(state: S): string;

  /** Facts about the model that speed up the search. */
  readonly hints?: ModelHints<S, I, O>;

  /** Methods that decide histories of a certain kind without a search, tried in this order. */
  readonly fastPaths?: readonly FastPath<I, O>[];

  /** Describes a violation of a kind that this model recognizes. Returns `undefined` for any other violation. */
  explain?(violation: Violation<I, O>): Reason | undefined;
}

/** Facts about a model, all of them optional. A correct hint never changes a verdict, but an incorrect hint can. */
export interface ModelHints<S, I, O> {
  /**
   * Whether the operation, with this output, never changes the state. This must hold for *every* state in which the
   * operation is legal.
   */
  readOnly?(input: I, output: O | undefined): boolean;

  /**
   * Returns the state that the operation always leads to if it changes the state at all. Returns `undefined` for an
   * operation that *grows* the current state, such as an append.
   */
  landsOn?(input: I, output: O | undefined): S | undefined;

  /**
   * Returns `false` if growing operations alone can never lead from this state to a state in which the operation is
   * legal. Requires {@link ModelHints.landsOn}.
   */
  mayLead?(state: S, input: I, output: O | undefined): boolean;

  /**
   * Like {@link ModelHints.mayLead} for the operation `goal` with `output`, but starting from the state that `input`
   * would produce from `state`. It lets the search skip a step that may be expensive and would lead to a dead end.
   */
  mayLeadThrough?(state: S, input: I, goal: I, output: O | undefined): boolean;

  /**
   * Identifies the effect of an operation. Operations of unknown outcome with the same identifier must behave the same
   * in every state, and the search tries them in only one order. Return `undefined` if the operation is not known to be
   * equivalent to any other.
   */
  effect?(input: I, output: O | undefined): string | undefined;

  /**
   * Whether the operations of a history can reach only a few states, in any order and however often each takes effect.
   * This keeps explanations short for a model without an {@link ModelHints.abstraction}.
   */
  readonly hasFewStates?: boolean;

  /**
   * A simplified view of the states, which keeps only what these operations can observe. It makes explanations faster.
   */
  abstraction?(operations: readonly Operation<I, O>[]): Abstraction<S, I>;
}

/** See {@link ModelHints.abstraction}. */
export interface Abstraction<S, I> {
  /**
   * Maps a state to a representative. States have the same representative if the operations cannot tell them apart,
   * either now or after any growth.
   */
  collapse(state: S): S;
  /**
   * The states that other operations need to be able to reach by growing the state. Suppose that such growth produces
   * some state just before one of the given operations takes effect. Then either a milestone or the state before the
   * growth must be an adequate substitute for that state.
   */
  readonly milestones: readonly S[];
  /** Returns `false` if growing operations can never lead from the state to the milestone. */
  mayGrow(state: S, milestone: S): boolean;
  /** Returns `false` if this growing operation can never be the last step that reaches the milestone. */
  completes(input: I, milestone: S): boolean;
}

/** Operations that cannot be ordered, together with the rest of their partition. */
export interface Violation<I, O> {
  readonly key: PartitionKey;
  /** The operations that cannot be ordered, in the order of their calls. */
  readonly core: readonly Operation<I, O>[];
  /** The operation of the core whose completion made the history impossible. */
  readonly culprit: Operation<I, O>;
  /** All operations of the partition. */
  readonly operations: readonly Operation<I, O>[];
  /** Operations of the partition that were reported as certainly not having happened. */
  readonly failed: readonly Operation<I, O>[];
}

/** Why operations cannot be ordered. */
export interface Reason {
  /** A stable name that programs can match on, such as `stale-read` or `lost-update`. */
  readonly kind: string;
  /** One sentence in plain words. */
  readonly sentence: string;
}

/** A user's model whose steps are tested for mistakes. See guard/guard.ts. */
export interface GuardedModel<S, I, O> extends Model<S, I, O> {
  guardedStep?(state: S, operation: Operation<I, O>): S | Illegal;
}

/**
 * Calls the model's `step`.
 *
 * @throws {ModelError} if the model throws, or if its guard finds a mistake.
 */
export function stepModel<S, I, O>(
  model: GuardedModel<S, I, O>,
  state: S,
  operation: Operation<I, O>,
): S | Illegal {
  try {
    return model.guardedStep === undefined
      ? model.step(state, operation.input, operation.output)
      : model.guardedStep(state, operation);
  } catch (cause) {
    throw new ModelError(model.name, 'step', cause, operation);
  }
}

/**
 * Splits a history into parts that can be checked independently.
 *
 * @throws {ModelError} if the model throws.
 */
export function partitionBy<I, O>(
  model: Pick<Model<unknown, I, O>, 'name' | 'partition'>,
  operations: readonly Operation<I, O>[],
): readonly Partition<I, O>[] {
  if (model.partition === undefined) return [{ key: null, operations }];
  try {
    return model.partition(operations);
  } catch (cause) {
    throw new ModelError(model.name, 'partition', cause);
  }
}
