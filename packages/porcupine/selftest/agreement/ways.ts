import { check, checkHistory } from '../../src/check.ts';
import { ILLEGAL, partitionBy } from '../../src/model.ts';
import type { Model, ModelHints } from '../../src/model.ts';
import type { CheckResult, Verdict } from '../../src/result.ts';
import { MemoryBudget } from '../../src/search/memory.ts';
import { problemOf } from '../../src/search/problem.ts';
import { Search } from '../../src/search/search.ts';
import type { RandomHistory } from './clients.ts';
import { stream } from './stream.ts';

/** The outcome of a check: either a full result that can be verified, or only a verdict. */
export type Finding<I, O> =
  CheckResult<I, O> | { readonly verdict: Verdict; readonly partitions?: undefined };

/** One way of running the checker. */
export interface Way {
  readonly name: string;
  /** Whether this way may end without a verdict, for lack of memory or time. */
  readonly mayGiveUp?: true;
  /** Whether this way is too slow for any history that is not small. */
  readonly isSlow?: true;
  /** Whether this way would only duplicate another way for the given model. */
  isPointless?(model: Model<unknown, unknown, unknown>): boolean;
  decide<S, I, O>(model: Model<S, I, O>, history: RandomHistory<I, O>): Finding<I, O>;
}

/** The memory limit. It is enough for any small history, and lets the search of a long history run for a while. */
const MEMORY = 4 * 1024 * 1024;

const verdictOnly = { explain: false, memoryLimit: MEMORY } as const;
const searchOnly = { ...verdictOnly, fastPaths: false } as const;

/** The search with some of the model's hints. */
function withHints(name: string, ...hints: readonly (keyof ModelHints<never, never, never>)[]): Way {
  return {
    name,
    isPointless: (model) => hints.some((hint) => model.hints?.[hint] === undefined),
    decide: (model, { operations }) =>
      check(operations, { ...model, hints: pick(model.hints ?? {}, hints) }, searchOnly),
  };
}

function pick<S, I, O>(
  hints: ModelHints<S, I, O>,
  names: readonly (keyof ModelHints<never, never, never>)[],
): ModelHints<S, I, O> {
  return Object.fromEntries(names.map((name) => [name, Reflect.get(hints, name)]));
}

export const ways: readonly Way[] = [
  {
    name: 'as it comes',
    decide: (model, { operations, failed }) =>
      checkHistory({ operations, failed, nemesis: [] }, model, verdictOnly),
  },
  { name: 'search', decide: (model, { operations }) => check(operations, model, searchOnly) },
  withHints('search without hints'),
  withHints('only greedy reads', 'readOnly'),
  withHints('only look-ahead', 'landsOn', 'mayLead', 'mayLeadThrough'),
  withHints('only first of equal effects', 'effect'),
  {
    name: 'search, poor hashes',
    isSlow: true,
    decide: (model, { operations }) => check(operations, boxed(model), searchOnly),
  },
  { name: 'search, step by step', decide: stepByStep },
  {
    name: 'stream',
    decide: (model, history) => stream(model, history, { memoryLimit: MEMORY }),
  },
  {
    name: 'stream, few states and searches at the end',
    decide: (model, history) =>
      stream(model, history, {
        maxStates: 1 + (history.seed % 6),
        context: 1 + (history.seed % 3),
        memoryLimit: MEMORY,
      }),
  },
  {
    name: 'little memory',
    mayGiveUp: true,
    decide: (model, { operations, seed }) =>
      check(operations, model, {
        ...verdictOnly,
        fastPaths: seed % 2 === 0,
        memoryLimit: 2_000 + ((seed * 97) % 12_000),
      }),
  },
  {
    name: 'little time',
    mayGiveUp: true,
    decide: (model, { operations, seed }) =>
      check(operations, model, { ...searchOnly, timeLimit: seed % 7, now: clock() }),
  },
];

/** A clock that advances each time it is read. */
function clock(): () => number {
  let time = 0;
  return () => time++;
}

/**
 * Wraps the model's states in objects. All of these objects have the same hash, so only `equal` can distinguish them.
 */
function boxed<S, I, O>(model: Model<S, I, O>): Model<{ readonly state: S }, I, O> {
  const isSame = model.equal?.bind(model) ?? Object.is;
  return {
    name: model.name,
    init: () => ({ state: model.init() }),
    step({ state }, input, output) {
      const after = model.step(state, input, output);
      return after === ILLEGAL ? ILLEGAL : { state: after };
    },
    equal: (a, b) => isSame(a.state, b.state),
    ...(model.partition === undefined ? {} : { partition: model.partition.bind(model) }),
    hash: () => 7,
  };
}

/** Searches that are interrupted after each step. */
function stepByStep<S, I, O>(
  model: Model<S, I, O>,
  { operations }: RandomHistory<I, O>,
): { verdict: Verdict } {
  let verdict: Verdict = 'valid';
  for (const partition of partitionBy(model, operations)) {
    const search = new Search(problemOf(model, partition.operations), new MemoryBudget(MEMORY));
    let status = search.run(1);
    while (status === 'paused') status = search.run(1);
    if (status === 'invalid') return { verdict: 'invalid' };
    if (status === 'memory') verdict = 'unknown';
  }
  return { verdict };
}
