import { ILLEGAL } from '../model.ts';
import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import type { TrialVerdict } from './trial.ts';

/** Checks the relaxed history in which only the operations with these ids are bound (see `relax.ts`). */
export type Trial = (bound: ReadonlySet<number>) => TrialVerdict;

export interface Shrunk {
  /** Ids of operations that cannot be ordered. */
  readonly core: ReadonlySet<number>;
  /** True if every operation in `core` was shown to be needed, which means that freeing it makes an order possible. */
  readonly minimal: boolean;
}

/**
 * Finds a small subset of the suspects that cannot be ordered. It starts with the likeliest suspect, and doubles the
 * number of suspects until a trial finds no order. It then drops each operation that is not needed. Freeing more
 * operations never makes an order impossible, so a single pass over the operations leaves a minimal set.
 *
 * @param suspects ids of operations, the likeliest first
 * @returns `undefined` if no trial, not even the trial with all suspects, showed that there is no order.
 */
export function shrink(suspects: readonly number[], trial: Trial): Shrunk | undefined {
  let count = 1;
  while (trial(new Set(suspects.slice(0, count))) !== 'invalid') {
    if (count >= suspects.length) return undefined;
    count *= 2;
  }
  return reduce(new Set(suspects.slice(0, count)), trial);
}

/** Reduces a set of operations that cannot be ordered to a small subset that still cannot be ordered. */
export function reduce(bound: ReadonlySet<number>, trial: Trial): Shrunk {
  let core = bound;
  for (let size = core.size >> 1; size > 1; size >>= 1) core = drop(core, size, trial).core;
  return drop(core, 1, trial);
}

/** Tries to free operations `size` at a time, the least likely suspects first. */
function drop(bound: ReadonlySet<number>, size: number, trial: Trial): Shrunk {
  const order = [...bound].reverse();
  const core = new Set(bound);
  let minimal = true;
  for (let i = 0; i < order.length; i += size) {
    const group = order.slice(i, i + size);
    for (const id of group) core.delete(id);
    const verdict = trial(core);
    if (verdict === 'invalid') continue;
    if (verdict === 'unknown') minimal = false;
    for (const id of group) core.add(id);
  }
  // Deleting and adding ids has changed their order, and later passes need the likeliest suspects first.
  return { core: new Set([...bound].filter((id) => core.has(id))), minimal };
}

/**
 * Ranks the operations by how likely they are to be part of the violation, and returns their ids. The culprit comes
 * first. The rest are taken in turn from four lists, each with its latest operation first:
 * - operations that produce the state that the culprit saw
 * - writes that had finished before the culprit began
 * - reads that had finished before the culprit began
 * - all other operations
 */
export function suspect<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  culprit: Operation<I, O>,
): number[] {
  const sources = findSources(model, operations, culprit);
  const lists: number[][] = [sources, [], [], []];
  const isSource = new Set(sources);
  for (const { id, input, output, return: end } of latestFirst(operations)) {
    if (id === culprit.id || isSource.has(id)) continue;
    const readOnly = model.hints?.readOnly?.(input, output) === true;
    lists[end >= culprit.call ? 3 : readOnly ? 2 : 1]!.push(id);
  }
  const ranked = [culprit.id];
  const length = Math.max(...lists.map((list) => list.length));
  for (let i = 0; i < length; i++) for (const list of lists) if (i < list.length) ranked.push(list[i]!);
  return ranked;
}

/** The ids of the operations that produce a state which `witness` could have seen, the latest first. */
export function findSources<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  witness: Operation<I, O>,
): number[] {
  const leads = ({ id, input, output }: Operation<I, O>) => {
    const landing = model.hints?.landsOn?.(input, output);
    if (landing === undefined || id === witness.id) return false;
    return model.step(landing, witness.input, witness.output) !== ILLEGAL;
  };
  return latestFirst(operations.filter(leads)).map(({ id }) => id);
}

function latestFirst<I, O>(operations: readonly Operation<I, O>[]): Operation<I, O>[] {
  return [...operations].sort((a, b) => b.call - a.call);
}
