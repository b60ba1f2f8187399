// The search backtracks to earlier states. If a model's `step` mutates those states, the search misses orders, and can
// report a correct history as invalid. After an invalid verdict, the code in this file repeats the steps and watches
// for mutations.
//
// A mutation causes a warning, but never changes the verdict. The history may be invalid anyway, and only the model's
// author knows whether the mutation matters.
import { describeOperation } from '../explain/describe.ts';
import { ILLEGAL } from '../model.ts';
import type { Model } from '../model.ts';
import { builtInModels } from '../models/built-in.ts';
import type { Operation } from '../operation.ts';
import type { Settings } from '../options.ts';
import { MemoryBudget } from '../search/memory.ts';
import { problemOf } from '../search/problem.ts';
import { Search } from '../search/search.ts';
import { isObject } from './copy-state.ts';
import { findSharedObjects, writesToShared } from './shared-start.ts';
import { StepWatch } from './step-watch.ts';

/** The number of search steps between two checks of the clock. It is small because each step copies a state. */
const TURN = 16;

type Culprit<I, O> = StepWatch<unknown, I, O>['culprit'];

/** A probe yields `undefined` as long as it has found nothing, so that the caller can stop it at any time. */
type Probe<I, O> = Generator<Culprit<I, O>, void>;

/**
 * Returns a warning if the model's `step` is caught mutating the state that it is given, and `undefined` otherwise.
 *
 * @param deadline a time on the clock `settings.now`.
 */
export function* findMutation<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  { now, signal, memoryLimit }: Settings<I, O>,
  deadline: number,
): Generator<void, string | undefined> {
  if ([...builtInModels.values()].some((builtIn) => builtIn.step === model.step)) return undefined;
  // The two short probes come first, as the search may use up the time.
  const probes = [
    stepInOrder(model, operations),
    stepFromSharedStart(model, operations),
    searchAgain(model, operations, memoryLimit),
  ];
  for (const probe of probes) {
    try {
      for (const culprit of probe) {
        if (culprit !== undefined) return warnOf(model, culprit);
        if (now() >= deadline || signal?.aborted === true) return undefined;
        yield;
      }
    } catch {
      // A probe may call the model with arguments that the check never used, and a state may be impossible to copy.
      // Such errors are no evidence of a mutation, and must not keep the user from getting the verdict.
    }
  }
  return undefined;
}

function warnOf<S, I, O>(model: Model<S, I, O>, culprit: NonNullable<Culprit<I, O>>): string {
  return (
    `the step function of model ${model.name} changed the state that it was given (on ${describeOperation(model, culprit)}), ` +
    'so this violation may be false. Make step return a new state instead of mutating the old one, and check again'
  );
}

function* stepInOrder<S, I, O>(model: Model<S, I, O>, operations: readonly Operation<I, O>[]): Probe<I, O> {
  const watch = new StepWatch(model);
  let state = watch.init();
  for (const { input, output } of operations) {
    const after = watch.step(state, input, output);
    if (after !== ILLEGAL) state = after;
    yield watch.culprit;
  }
}

function* stepFromSharedStart<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
): Probe<I, O> {
  const shared = findSharedObjects(model);
  if (shared.size === 0) return;
  for (const operation of operations) yield writesToShared(model, shared, operation) ? operation : undefined;
}

function* searchAgain<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  memoryLimit: number,
): Probe<I, O> {
  // The model appears to have primitive states, which no step can mutate.
  if (model.equal === undefined && !isObject(model.init())) return;
  const watch = new StepWatch(model);
  const watched: Model<S, I, O> = {
    name: model.name,
    init: () => watch.init(),
    step: (state, input, output) => watch.step(state, input, output),
    ...(model.equal === undefined ? {} : { equal: model.equal.bind(model) }),
    ...(model.hash === undefined ? {} : { hash: model.hash.bind(model) }),
    ...(model.hints === undefined ? {} : { hints: model.hints }),
  };
  // Each state has a twin, which doubles the memory use, so the search gets half of the limit.
  const search = new Search(problemOf(watched, operations), new MemoryBudget(memoryLimit / 2));
  try {
    while (search.run(TURN) === 'paused') yield watch.culprit;
    yield watch.culprit;
  } finally {
    search.release();
  }
}
