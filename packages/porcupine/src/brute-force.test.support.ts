import { ILLEGAL } from './model.ts';
import type { Model } from './model.ts';
import type { Operation } from './operation.ts';
import type { CheckResult, Verdict } from './result.ts';

/**
 * Tries every order of the operations, and every subset of the optional operations, for one key after another. This is
 * slow but obviously correct. It uses no memoization and no reductions, and shares nothing with the checker except the
 * model's `step`.
 */
export function isLinearizable<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
): boolean {
  const parts = model.partition?.(operations) ?? [{ key: null, operations }];
  return parts.every((part) => canOrder(model, model.init(), part.operations));
}

function canOrder<S, I, O>(model: Model<S, I, O>, state: S, rest: readonly Operation<I, O>[]): boolean {
  const completed = rest.filter((operation) => operation.return !== Infinity);
  if (completed.length === 0) return true;
  return rest.some((operation) => {
    if (completed.some((other) => other !== operation && other.return < operation.call)) return false;
    const after = model.step(state, operation.input, operation.output);
    if (after === ILLEGAL) return false;
    return canOrder(
      model,
      after,
      rest.filter((other) => other !== operation),
    );
  });
}

/**
 * Tries every order of the bound operations of one key. Between them, the free operations may take effect any number of
 * times, either while they are open or, with `anyTime`, at any time.
 */
export function isOrderableWithFree<S, I, O>(
  model: Model<S, I, O>,
  bound: readonly Operation<I, O>[],
  free: readonly Operation<I, O>[],
  anyTime: boolean,
): boolean {
  const effects = toEffects(model, bound, free);
  const visit = (start: S, rest: readonly Operation<I, O>[], earliest: number): boolean => {
    const completed = rest.filter((operation) => operation.return !== Infinity);
    if (completed.length === 0) return true;
    const latest = Math.min(...completed.map((operation) => operation.return));
    const states = new Set([start]);
    for (const state of states) {
      for (const { operation, to } of effects) {
        if (!anyTime && (operation.call > latest || operation.return < earliest)) continue;
        for (const after of to(state)) states.add(after);
      }
    }
    return [...states].some((state) =>
      rest.some((operation) => {
        if (operation.call > latest) return false;
        const after = model.step(state, operation.input, operation.output);
        if (after === ILLEGAL) return false;
        return visit(
          after,
          rest.filter((other) => other !== operation),
          Math.max(earliest, operation.call),
        );
      }),
    );
  };
  return visit(model.init(), bound, -Infinity);
}

/** The states that free operations can produce from a state, according to the same hints that the checker uses. */
function toEffects<S, I, O>(
  model: Model<S, I, O>,
  bound: readonly Operation<I, O>[],
  free: readonly Operation<I, O>[],
): { operation: Operation<I, O>; to: (state: S) => S[] }[] {
  const { hints } = model;
  if (hints?.hasFewStates === true) {
    const acting = free.filter(({ input, output }) => hints.readOnly?.(input, output) !== true);
    return acting.map((operation) => {
      const after = (state: S) => model.step(state, operation.input, undefined);
      return { operation, to: (state) => [after(state)].filter((found): found is S => found !== ILLEGAL) };
    });
  }
  const abstraction = hints?.abstraction?.(bound);
  if (hints === undefined || abstraction === undefined) throw new Error('expected a model with hints');
  return free.flatMap((operation) => {
    const { input, output } = operation;
    if (hints.readOnly?.(input, output) === true) return [];
    const landing = hints.landsOn?.(input, output);
    if (landing !== undefined) return [{ operation, to: () => [landing] }];
    const milestones = abstraction.milestones.filter((milestone) => abstraction.completes(input, milestone));
    const to = (state: S) => milestones.filter((milestone) => abstraction.mayGrow(state, milestone));
    return [{ operation, to }];
  });
}

/** Whether a result says that its history is linearizable, as every history without a success is. */
export function linearizabilityOf({
  verdict,
  reason,
}: Pick<CheckResult<unknown, unknown>, 'verdict' | 'reason'>): Verdict {
  return reason === 'no-success' ? 'valid' : verdict;
}
