import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import { problemOf } from '../search/problem.ts';
import { relax } from './relax.ts';
import type { Freedom } from './relax.ts';
import { findSources, reduce, shrink, suspect } from './shrink.ts';
import type { Shrunk, Trial } from './shrink.ts';
import { findInvalidBeginning, truncate } from './truncate.ts';
import { tryProblem } from './trial.ts';
import type { TrialLimits } from './trial.ts';

/** The step limit of one trial. The search for the invalid prefix gets more if the original search took longer. */
const TRIAL_STEPS = 200_000;
/**
 * If the original search took more steps than this, it is cheaper to guess where the violation is than to repeat the
 * search.
 */
const DEAR_STEPS = 300_000;
/** The number of suspects that one guess considers. */
const GUESS_SUSPECTS = 64;
/** The witness of a fast path is refined by a search only if the history has at most this many operations. */
const FEW = 5_000;
/** For each operation of the core, the maximum number of writes that are tried as the source of the value it saw. */
const SOURCES = 6;

export interface CoreLimits extends TrialLimits {
  /** The number of steps that the original search needed to find the history invalid. */
  readonly steps: number;
  readonly blocked: readonly number[];
}

export interface Core<I, O> extends Shrunk {
  readonly culprit: Operation<I, O>;
  readonly selfContained: boolean;
}

interface Scene<S, I, O> {
  readonly model: Model<S, I, O>;
  /** The history up to the return of the culprit. */
  readonly beginning: readonly Operation<I, O>[];
  readonly culprit: Operation<I, O>;
  readonly limits: CoreLimits;
}

/**
 * Finds the *core* of an invalid history, which is a small set of operations that cannot be ordered, and its *culprit*,
 * which is the operation whose return made the history invalid.
 */
export function findCore<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  limits: CoreLimits,
): Core<I, O> {
  return (
    (limits.steps > DEAR_STEPS ? guess(model, operations, limits) : undefined) ??
    locate(model, operations, limits)
  );
}

/**
 * Finds a core, starting from the witness, which is the set of operations that a fast path reported as impossible to
 * order. When all other operations are free (see `relax.ts`), a part of the witness may be enough, or further
 * operations may be needed. Returns `undefined` if the history is too long to search again.
 */
export function findCoreAround<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  witness: readonly Operation<I, O>[],
  limits: CoreLimits,
): Core<I, O> | undefined {
  const completed = witness.filter((operation) => operation.return !== Infinity);
  const culprit = completed.reduce((last, operation) => (operation.return > last.return ? operation : last));
  const scene = { model, beginning: truncate(model, operations, culprit.return), culprit, limits };
  if (operations.length > FEW) return undefined;
  const bound = new Set(witness.map(({ id }) => id));
  const trial = trialOf(scene, 'own-time');
  if (trial(bound) === 'invalid') return polish(scene, reduce(bound, trial));
  const others = suspect(model, scene.beginning, culprit).filter((id) => !bound.has(id));
  const shrunk = shrink([...bound, ...others], trial);
  // If no core was found, search the whole history. The proof may need the results of operations that returned after
  // the culprit, because those results rule out effects that the operations could otherwise have had.
  return shrunk === undefined ? locate(model, operations, limits) : polish(scene, shrunk);
}

/**
 * Tries each operation at which the search got stuck as the culprit. This guess is often right, and then avoids
 * repeating an expensive search on many prefixes.
 */
function guess<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  limits: CoreLimits,
): Core<I, O> | undefined {
  const stuck = new Set(limits.blocked);
  for (const culprit of operations.filter(({ id }) => stuck.has(id))) {
    const scene = { model, beginning: truncate(model, operations, culprit.return), culprit, limits };
    const suspects = suspect(model, scene.beginning, culprit).slice(0, GUESS_SUSPECTS);
    const shrunk = shrink(suspects, trialOf(scene, 'own-time'));
    if (shrunk !== undefined) return polish(scene, shrunk);
  }
  return undefined;
}

/**
 * Finds the true culprit of a core. The core may have become impossible to order at an earlier return, or through
 * another operation that returned at the same point.
 */
function convict<S, I, O>(scene: Scene<S, I, O>, { core }: Shrunk, freedom: Freedom): Scene<S, I, O> {
  const { model, limits } = scene;
  const members = scene.beginning.filter(({ id, return: end }) => core.has(id) && end !== Infinity);
  for (const culprit of members.sort((a, b) => a.return - b.return)) {
    const earlier = { ...scene, beginning: truncate(model, scene.beginning, culprit.return), culprit };
    if (trialOf(earlier, freedom)(core) === 'invalid') return earlier;
    if (limits.now() >= limits.deadline) break;
  }
  return core.has(scene.culprit.id) ? scene : { ...scene, culprit: members.at(-1) ?? scene.culprit };
}

/**
 * Alternates between finding the true culprit and reducing the core, since a shorter prefix may allow a smaller core.
 */
function settle<S, I, O>(scene: Scene<S, I, O>, shrunk: Shrunk, freedom: Freedom) {
  for (;;) {
    const convicted = convict(scene, shrunk, freedom);
    if (convicted.culprit.id === scene.culprit.id) return { scene, shrunk };
    scene = convicted;
    shrunk = reduce(shrunk.core, trialOf(scene, freedom));
  }
}

function locate<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  limits: CoreLimits,
): Core<I, O> {
  const steps = Math.max(TRIAL_STEPS, limits.steps * 2);
  const found = findInvalidBeginning(
    model,
    operations,
    (beginning) => tryProblem(problemOf(model, beginning), steps, limits) === 'invalid',
  );
  const scene = { model, ...found, limits };
  const suspects = suspect(model, scene.beginning, scene.culprit);
  const trial = trialOf(scene, 'own-time');
  // The suspects as a whole are known to have no order, even if a trial hits its limit before it can confirm that.
  return polish(scene, shrink(suspects, trial) ?? reduce(new Set(suspects), trial));
}

function trialOf<S, I, O>({ model, beginning, limits }: Scene<S, I, O>, freedom: Freedom): Trial {
  return (bound) =>
    // Check the deadline first, because building the problem takes time too.
    limits.now() >= limits.deadline
      ? 'unknown'
      : tryProblem(relax(model, beginning, bound, freedom), TRIAL_STEPS, limits);
}

/**
 * Tries to make the core self-contained, which means that it cannot be ordered no matter when the other operations take
 * effect. To do so, it adds the latest writes of the values that the core's operations saw. A stale read is easiest to
 * understand when it is shown next to the write of the stale value.
 */
function polish<S, I, O>(first: Scene<S, I, O>, found: Shrunk): Core<I, O> {
  const { scene, shrunk } = settle(first, found, 'own-time');
  const { model, beginning, culprit } = scene;
  const plain = { ...shrunk, culprit, selfContained: false };
  if (model.hints?.abstraction === undefined || !shrunk.minimal) return plain;
  const members = beginning.filter(({ id }) => shrunk.core.has(id));
  const sources = members.flatMap((member) => findSources(model, beginning, member).slice(0, SOURCES));
  const trial = trialOf(scene, 'any-time');
  const bound = new Set([...shrunk.core, ...sources]);
  if (trial(bound) !== 'invalid') return plain;
  const polished = settle(scene, reduce(bound, trial), 'any-time');
  return polished.shrunk.minimal
    ? { ...polished.shrunk, culprit: polished.scene.culprit, selfContained: true }
    : plain;
}
