import { ILLEGAL } from '../model.ts';
import type { Abstraction, Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import { problemOf } from '../search/problem.ts';
import type { Leaps, Problem } from '../search/problem.ts';

/** When a free operation may take effect: only between its call and its return, or at any time. */
export type Freedom = 'own-time' | 'any-time';

/**
 * Builds a relaxed version of a history, to test whether a few operations are enough to prove a violation. Those
 * operations are *bound*: they keep their times and results. All others are *free*: a free read is dropped, and a free
 * write may take effect or not, even several times. Every linearization of the history also solves the relaxed problem.
 * So if the relaxed problem has no solution, the history has none, and the bound operations are to blame. Simply
 * removing the other writes would not work, because every read of their values would then look wrong.
 *
 * That describes a model with an `abstraction`. For other models:
 * - If the model declares `hasFewStates`, a free operation may take effect several times, but only while it was open.
 * - Otherwise the states may grow without limit, so a free operation takes effect at most once, at any time after its
 * call.
 */
export function relax<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  bound: ReadonlySet<number>,
  freedom: Freedom,
): Problem<S, I, O> {
  const core = operations.filter(({ id }) => bound.has(id));
  const free = operations.filter(
    ({ id, input, output }) => !bound.has(id) && model.hints?.readOnly?.(input, output) !== true,
  );
  const abstraction = model.hints?.abstraction?.(core);
  if (abstraction === undefined && model.hints?.hasFewStates === true) {
    return { ...problemOf(model, core), leaps: stepsOf(model, free) };
  }
  if (abstraction === undefined) {
    return problemOf(model, [...core, ...free.map((operation) => ({ ...operation, ...UNKNOWN_OUTCOME }))]);
  }
  const problem = { ...problemOf(model, core), collapse: (state: S) => abstraction.collapse(state) };
  return free.length === 0 ? problem : { ...problem, leaps: leapsOf(model, free, abstraction, freedom) };
}

const UNKNOWN_OUTCOME = { output: undefined, return: Infinity };

/** Lets each free operation take effect as an ordinary step of the model, at any time while it was open. */
function stepsOf<S, I, O>(model: Model<S, I, O>, free: readonly Operation<I, O>[]): Leaps<S> {
  const alike = new Map<string | Operation<I, O>, Operation<I, O>[]>();
  for (const operation of free)
    group(alike, model.hints?.effect?.(operation.input, undefined) ?? operation, operation);
  return {
    timed: true,
    *from(state, earliest, latest) {
      for (const operations of alike.values()) {
        const after = model.step(state, operations[0]!.input, undefined);
        if (after === ILLEGAL || after === state) continue;
        if (operations.some((operation) => mayHappen(operation, earliest, latest))) yield after;
      }
    },
  };
}

function leapsOf<S, I, O>(
  model: Model<S, I, O>,
  free: readonly Operation<I, O>[],
  abstraction: Abstraction<S, I>,
  freedom: Freedom,
): Leaps<S> {
  const landings = new Map<S, Operation<I, O>[]>();
  const growing: Operation<I, O>[] = [];
  for (const operation of free) {
    const landing = model.hints?.landsOn?.(operation.input, operation.output);
    if (landing === undefined) growing.push(operation);
    else group(landings, abstraction.collapse(landing), operation);
  }
  // A milestone is a state that growing operations, such as appends, may build up. Only the last of those operations is
  // checked, and any earlier operations are assumed to be possible.
  const growths = new Map<S, Operation<I, O>[]>();
  for (const milestone of abstraction.milestones) {
    for (const operation of growing) {
      if (abstraction.completes(operation.input, milestone)) group(growths, milestone, operation);
    }
  }
  const timed = freedom === 'own-time';
  return {
    timed,
    *from(state, earliest, latest) {
      const mayBeNow = (operation: Operation<I, O>) => !timed || mayHappen(operation, earliest, latest);
      for (const [landing, operations] of landings) if (operations.some(mayBeNow)) yield landing;
      for (const [milestone, operations] of growths) {
        if (abstraction.mayGrow(state, milestone) && operations.some(mayBeNow)) yield milestone;
      }
    },
  };
}

/** Whether the operation was open at some time between `earliest` and `latest`. */
function mayHappen(
  { call, return: end }: Operation<unknown, unknown>,
  earliest: number,
  latest: number,
): boolean {
  return call <= latest && end >= earliest;
}

function group<K, T>(groups: Map<K, T[]>, key: K, item: T): void {
  const items = groups.get(key);
  if (items === undefined) groups.set(key, [item]);
  else items.push(item);
}
