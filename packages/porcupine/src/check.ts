import { conclude } from './conclusion.ts';
import { explain } from './explain/explain.ts';
import { Guard, withResults } from './guard/guard.ts';
import { partitionAll } from './guard/partitions.ts';
import type { History } from './history/history.ts';
import type { Model, Partition } from './model.ts';
import { isOptional } from './operation.ts';
import type { Operation } from './operation.ts';
import { settle, validateOperations, CHECK_OPTIONS } from './options.ts';
import type { CheckOptions, Settings } from './options.ts';
import type { CheckResult, PartitionResult } from './result.ts';
import { decideAll } from './search/scheduler.ts';
import type { Outcome } from './search/scheduler.ts';
import { describePartial } from './search/partial.ts';
import { finish } from './work.ts';
import { refuseUnknownOptions } from './unknown-options.ts';

/** How many milliseconds {@link checkAsync} works before it yields to the event loop. */
const SLICE = 15;

/**
 * Decides whether a history is linearizable: whether each operation can take effect at one point between its call and
 * its return, so that the results are those of the model running one operation at a time.
 *
 * The verdict is `unknown` if a limit was reached first, or if no operation succeeded. The check never throws because a history is too large. It is
 * synchronous, so it notices an aborted `signal` only if the signal was aborted beforehand or from `onProgress`. See
 * {@link checkAsync} for an alternative.
 *
 * @throws {ArgumentError} if the operations or options are invalid.
 * @throws {ModelError} if a function of the model throws or breaks the rules for models.
 */
export function check<S, I, O>(
  operations: readonly Operation<I, O>[],
  model: Model<S, I, O>,
  options: CheckOptions<I, O> = {},
): CheckResult<I, O> {
  refuseUnknownOptions('check', options, CHECK_OPTIONS);
  return finish(begin(operations, model, options));
}

/**
 * Like {@link check}, but yields to the event loop every few milliseconds, so that timers fire and a `signal` can be
 * aborted during the check.
 */
export async function checkAsync<S, I, O>(
  operations: readonly Operation<I, O>[],
  model: Model<S, I, O>,
  options: CheckOptions<I, O> = {},
): Promise<CheckResult<I, O>> {
  refuseUnknownOptions('checkAsync', options, CHECK_OPTIONS);
  const work = begin(operations, model, options);
  for (let slice = performance.now(); ;) {
    const { done, value } = work.next();
    if (done === true) return value;
    if (performance.now() - slice < SLICE) continue;
    await new Promise((resolve) => setTimeout(resolve, 0));
    slice = performance.now();
  }
}

/** Like {@link check}, but takes a parsed history instead of a list of operations. */
export function checkHistory<S, I, O>(
  history: History<I, O>,
  model: Model<S, I, O>,
  options: Omit<CheckOptions<I, O>, 'failed'> = {},
): CheckResult<I, O> {
  refuseUnknownOptions('checkHistory', options, CHECK_OPTIONS);
  return check(history.operations, model, { ...options, failed: history.failed });
}

function begin<S, I, O>(
  operations: readonly Operation<I, O>[],
  model: Model<S, I, O>,
  options: CheckOptions<I, O>,
): Generator<void, CheckResult<I, O>> {
  const settings = settle(options, operations.length);
  validateOperations(operations);
  return work(withResults(model, operations), model, settings);
}

function* work<S, I, O>(
  operations: readonly Operation<I, O>[],
  model: Model<S, I, O>,
  settings: Settings<I, O>,
): Generator<void, CheckResult<I, O>> {
  const start = settings.now();
  const partitions = partitionAll(model, operations);
  const guard = new Guard(model);
  const { outcomes, peakBytes } = yield* decideAll(guard.model, partitions, settings, start);
  if (outcomes.every(({ verdict }) => verdict === 'valid')) guard.confirmValid();
  const results = yield* report(model, partitions, outcomes, settings);
  const optional = sum(operations, (operation) => (isOptional(operation) ? 1 : 0));
  return {
    ...conclude(results, optional < operations.length),
    partitions: results,
    stats: {
      operations: operations.length,
      optional,
      steps: sum(outcomes, ({ steps }) => steps),
      configurations: sum(outcomes, ({ configurations }) => configurations),
      peakBytes,
      elapsed: settings.now() - start,
    },
  };
}

function* report<S, I, O>(
  model: Model<S, I, O>,
  partitions: readonly Partition<I, O>[],
  outcomes: readonly Outcome<I, O>[],
  settings: Settings<I, O>,
): Generator<void, PartitionResult<I, O>[]> {
  const deadline = settings.now() + settings.explainTimeLimit;
  const results: PartitionResult<I, O>[] = [];
  for (const [i, partition] of partitions.entries()) {
    const outcome = outcomes[i]!;
    results.push(reportOne(model, partition, outcome, settings, deadline));
    if (outcome.verdict !== 'valid') yield;
  }
  return results;
}

function reportOne<S, I, O>(
  model: Model<S, I, O>,
  { key, operations }: Partition<I, O>,
  outcome: Outcome<I, O>,
  settings: Settings<I, O>,
  deadline: number,
): PartitionResult<I, O> {
  const { verdict, reason, method, order } = outcome;
  const base = { key, verdict, method, operations, ...(reason === undefined ? {} : { reason }) };
  if (verdict === 'valid') return { ...base, linearization: order };
  const isSearched = method === 'search';
  const hasTime = () => settings.now() < deadline && settings.signal?.aborted !== true;
  const longest = isSearched ? { longestPartial: describePartial(model, operations, order, hasTime) } : {};
  if (verdict === 'unknown' || !settings.explain || settings.signal?.aborted === true) {
    return { ...base, ...longest };
  }
  const explanation = explain(
    model,
    { key, operations },
    {
      settings,
      deadline,
      steps: outcome.steps,
      blocked: longest.longestPartial?.blocked ?? [],
      witness: outcome.witness,
      isCore: outcome.isCore === true,
    },
  );
  if (isSearched) return { ...base, ...longest, explanation };
  const longestPartial = describePartial(model, operations, explanation.prefix?.order ?? [], hasTime);
  return { ...base, longestPartial, explanation };
}

function sum<T>(items: readonly T[], value: (item: T) => number): number {
  return items.reduce((total, item) => total + value(item), 0);
}
