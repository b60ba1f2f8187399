import type { Model, Partition, Reason, Violation } from '../model.ts';
import type { Operation } from '../operation.ts';
import type { Settings } from '../options.ts';
import { findCore, findCoreAround } from './core.ts';
import type { Core, CoreLimits } from './core.ts';
import { describeOperation } from './describe.ts';
import type { Explanation } from './explanation.ts';
import { findPrefix } from './prefix.ts';
import { nameOperation } from './reasons/words.ts';

/**
 * The maximum number of operations that the generic sentence lists. That sentence is used if the model has no better
 * explanation.
 */
const NAMED = 6;
/** The minimum step limit for a search of the linearizable prefix. */
const PREFIX_STEPS = 200_000;

export interface ExplainLimits<I, O> {
  readonly settings: Settings<I, O>;
  /** The deadline, on the clock `settings.now`. */
  readonly deadline: number;
  /** The number of steps that the original search needed to find the history invalid. */
  readonly steps: number;
  /** Ids of the operations at which the search got stuck. */
  readonly blocked: readonly number[];
  /**
   * A subset of the operations that is known to contain a violation, whatever the others do. Default: all operations.
   */
  readonly witness?: readonly Operation<I, O>[] | undefined;
  /** Whether the witness is already minimal. */
  readonly isCore?: boolean;
}

/**
 * Explains an invalid partition: finds a small set of operations that cannot be ordered, and describes it in a
 * sentence.
 */
export function explain<S, I, O>(
  model: Model<S, I, O>,
  partition: Partition<I, O>,
  limits: ExplainLimits<I, O>,
): Explanation {
  const { now, memoryLimit } = limits.settings;
  const search = { now, deadline: limits.deadline, memoryLimit };
  const { core, culprit, minimal, selfContained } = coreOf(model, partition.operations, limits, {
    ...search,
    steps: limits.steps,
    blocked: limits.blocked,
  });
  const violation: Violation<I, O> = {
    key: partition.key,
    core: partition.operations.filter(({ id }) => core.has(id)).sort((a, b) => a.call - b.call),
    culprit,
    operations: partition.operations,
    failed: failedOf(model, partition, limits.settings.failed),
  };
  const { kind, sentence } = model.explain?.(violation) ?? explainAnything(model, violation);
  const operations = violation.core.map(({ id }) => id);
  const prefix = findPrefix(
    model,
    partition.operations,
    culprit.return,
    Math.max(PREFIX_STEPS, limits.steps * 2),
    search,
  );
  return {
    kind,
    sentence,
    operations,
    culprit: culprit.id,
    minimal,
    selfContained,
    ...(prefix === undefined ? {} : { prefix }),
  };
}

function coreOf<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  { witness, isCore }: ExplainLimits<I, O>,
  limits: CoreLimits,
): Core<I, O> {
  if (witness === undefined) return findCore(model, operations, limits);
  // For a model without an `abstraction`, the witness may have more or fewer operations than a core needs.
  const around =
    model.hints?.abstraction === undefined ? findCoreAround(model, operations, witness, limits) : undefined;
  return around ?? (isCore === true ? takeAsCore(witness) : findCore(model, witness, limits));
}

function takeAsCore<I, O>(witness: readonly Operation<I, O>[]): Core<I, O> {
  const completed = witness.filter((operation) => operation.return !== Infinity);
  const culprit = completed.reduce((last, operation) => (operation.return > last.return ? operation : last));
  return { core: new Set(witness.map(({ id }) => id)), culprit, minimal: true, selfContained: true };
}

function failedOf<S, I, O>(
  model: Model<S, I, O>,
  { key }: Partition<I, O>,
  failed: readonly Operation<I, O>[],
): readonly Operation<I, O>[] {
  if (model.partition === undefined) return failed;
  return model.partition(failed).find((partition) => partition.key === key)?.operations ?? [];
}

function explainAnything<S, I, O>(model: Model<S, I, O>, { core, culprit }: Violation<I, O>): Reason {
  const named = core.filter((operation) => operation !== culprit).slice(1 - NAMED);
  const list = [...named, culprit].map((operation) =>
    nameOperation(operation, describeOperation(model, operation)),
  );
  const more = core.length - list.length;
  const rest = more > 0 ? `; and ${more} more` : '';
  return {
    kind: 'unorderable',
    sentence: `these operations cannot be put in an order that respects both real time and the model ${model.name}: ${list.join('; ')}${rest}`,
  };
}
